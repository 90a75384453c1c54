#include "client/backup/manifest.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <set>

#include "absl/strings/escaping.h"
#include "common/crc32c.h"
#include "common/records/restore.h"

namespace garam::backup {
namespace {

namespace json = boost::json;

constexpr char kFormatName[] = "garam-backup";
constexpr int64_t kFormatVersion = 1;

// JSON strings must be UTF-8, but group ids and offset metadata can hold any bytes.
json::value Escaped(const std::string& text) { return json::string(absl::CEscape(text)); }

json::array ToJson(const Configs& configs) {
  json::array entries;
  for (const auto& [name, value] : configs) {
    entries.push_back(json::object{{"name", Escaped(name)}, {"value", Escaped(value)}});
  }
  return entries;
}

json::object ToJson(const Partition& partition) {
  json::array groups;
  for (const auto& [id, committed] : partition.groups) {
    json::object group{{"id", Escaped(id)},
                       {"offset", committed.offset},
                       {"metadata", Escaped(committed.metadata)}};
    if (committed.leader_epoch > 0) group["leader_epoch"] = committed.leader_epoch;
    groups.push_back(std::move(group));
  }
  json::array share_starts;
  for (const auto& [id, start] : partition.share_starts) {
    share_starts.push_back(json::object{{"id", Escaped(id)}, {"offset", start}});
  }
  json::object object{{"start_offset", partition.start_offset},
                      {"end_offset", partition.end.offset},
                      {"leader_epoch", partition.end.leader_epoch},
                      {"records", partition.records},
                      {"groups", std::move(groups)}};
  if (!share_starts.empty()) object["share_starts"] = std::move(share_starts);
  if (partition.is_end_deleted) object["end_deleted"] = 1;
  if (partition.uploaded_end > 0) object["uploaded_end"] = partition.uploaded_end;
  if (partition.group_in_keys > 0) object["raft_group"] = partition.group_in_keys;
  return object;
}

json::object ToJson(const Acl& acl) {
  return {{"resource_type", static_cast<int>(acl.resource_type)},
          {"pattern_type", static_cast<int>(acl.pattern_type)},
          {"resource_name", Escaped(acl.resource_name)},
          {"principal", Escaped(acl.principal)},
          {"host", Escaped(acl.host)},
          {"operation", static_cast<int>(acl.operation)},
          {"permission", static_cast<int>(acl.permission)}};
}

json::object ToJson(const client::User& user) {
  json::array credentials;
  for (const auto& [mechanism, iterations] : user.iterations) {
    credentials.push_back(
        json::object{{"mechanism", static_cast<int>(mechanism)}, {"iterations", iterations}});
  }
  return {{"name", Escaped(user.name)}, {"credentials", std::move(credentials)}};
}

// An optional field is omitted if it has no items.
template <class Item>
void AddOptionalItems(json::object& object, const char* name, const std::vector<Item>& items) {
  json::array array;
  for (const Item& item : items) array.push_back(ToJson(item));
  if (!array.empty()) object[name] = std::move(array);
}

json::object ToJson(const Topic& topic) {
  json::array partitions;
  for (const Partition& partition : topic.partitions) partitions.push_back(ToJson(partition));
  json::object object{{"name", Escaped(topic.name)},      {"id", Escaped(topic.id.ToString())},
                      {"generation", topic.generation},   {"replicas", topic.replicas},
                      {"configs", ToJson(topic.configs)}, {"inherited", ToJson(topic.inherited)},
                      {"saved_ms", topic.saved_ms},       {"partitions", std::move(partitions)}};
  if (topic.started_ms > 0) object["started_ms"] = topic.started_ms;
  if (topic.is_stale) object["stale"] = 1;
  if (topic.are_keys_checked) object["keys_checked"] = 1;
  if (topic.next_group_in_keys > 0) object["next_raft_group"] = topic.next_group_in_keys;
  AddOptionalItems(object, "removed_denials", topic.removed_denials);
  json::array share_groups;
  for (const auto& [id, configs] : topic.share_groups) {
    share_groups.push_back(json::object{{"id", Escaped(id)}, {"configs", ToJson(configs)}});
  }
  if (!share_groups.empty()) object["share_groups"] = std::move(share_groups);
  return object;
}

// Reads the fields of JSON objects. An invalid field gets a default value, and the first one is
// remembered.
class FieldReader {
 public:
  int64_t Number(const json::value& object, const char* name, int64_t min, int64_t max) {
    const int64_t* const number = Find(object, name).if_int64();
    return Require(number != nullptr && *number >= min && *number <= max, name) ? *number : min;
  }
  int64_t OptionalNumber(const json::value& object, const char* name, int64_t max) {
    return Find(object, name).is_null() ? 0 : Number(object, name, 0, max);
  }
  std::string Text(const json::value& object, const char* name) {
    const json::string* const escaped = Find(object, name).if_string();
    std::string text;
    Require(escaped != nullptr && absl::CUnescape({escaped->data(), escaped->size()}, &text), name);
    return text;
  }
  const json::array& Items(const json::value& object, const char* name) {
    const json::array* const items = Find(object, name).if_array();
    return Require(items != nullptr, name) ? *items : no_items_;
  }
  const json::array& OptionalItems(const json::value& object, const char* name) {
    return Find(object, name).is_null() ? no_items_ : Items(object, name);
  }
  template <class Enum>
  Enum Code(const json::value& object, const char* name) {
    return static_cast<Enum>(Number(object, name, 0, INT8_MAX));
  }
  bool Require(bool is_valid, const char* name) {
    if (!is_valid && invalid_ == nullptr) invalid_ = name;
    return is_valid;
  }

  // The name of the first invalid field, or null.
  const char* invalid() const { return invalid_; }

 private:
  const json::value& Find(const json::value& object, const char* name) const {
    const json::value* const found =
        object.is_object() ? object.get_object().if_contains(name) : nullptr;
    return found != nullptr ? *found : null_;
  }

  const json::value null_{};
  const json::array no_items_{};
  const char* invalid_ = nullptr;
};

Configs ReadConfigs(FieldReader& read, const json::array& entries) {
  Configs configs;
  for (const json::value& entry : entries) {
    configs[read.Text(entry, "name")] = read.Text(entry, "value");
  }
  return configs;
}

Partition ReadPartition(FieldReader& read, const json::value& object) {
  Partition partition;
  partition.end.offset = read.Number(object, "end_offset", 0, kRestoredOffsetMax);
  partition.end.leader_epoch =
      static_cast<int32_t>(read.Number(object, "leader_epoch", INT32_MIN, INT32_MAX));
  partition.start_offset = read.Number(object, "start_offset", 0, partition.end.offset);
  partition.records = read.Number(object, "records", 0, partition.end.offset);
  partition.is_end_deleted = read.OptionalNumber(object, "end_deleted", 1) == 1;
  partition.uploaded_end = read.OptionalNumber(object, "uploaded_end", kRestoredOffsetMax);
  partition.group_in_keys =
      static_cast<uint64_t>(read.OptionalNumber(object, "raft_group", INT64_MAX));
  for (const json::value& group : read.Items(object, "groups")) {
    partition.groups[read.Text(group, "id")] = {
        read.Number(group, "offset", 0, INT64_MAX), read.Text(group, "metadata"),
        static_cast<int32_t>(read.OptionalNumber(group, "leader_epoch", INT32_MAX))};
  }
  for (const json::value& start : read.OptionalItems(object, "share_starts")) {
    partition.share_starts[read.Text(start, "id")] = read.Number(start, "offset", 0, INT64_MAX);
  }
  return partition;
}

Acl ReadAcl(FieldReader& read, const json::value& object) {
  return {.resource_type = read.Code<AclResourceType>(object, "resource_type"),
          .pattern_type = read.Code<AclPatternType>(object, "pattern_type"),
          .resource_name = read.Text(object, "resource_name"),
          .principal = read.Text(object, "principal"),
          .host = read.Text(object, "host"),
          .operation = read.Code<AclOperation>(object, "operation"),
          .permission = read.Code<AclPermission>(object, "permission")};
}

Topic ReadTopic(FieldReader& read, const json::value& object) {
  Topic topic{read.Text(object, "name")};
  const std::optional<Uuid> id = Uuid::Parse(read.Text(object, "id"));
  if (read.Require(id.has_value(), "id")) topic.id = *id;
  topic.generation = static_cast<int32_t>(read.Number(object, "generation", 0, INT32_MAX - 1));
  topic.replicas = static_cast<int32_t>(read.Number(object, "replicas", 1, INT16_MAX));
  topic.configs = ReadConfigs(read, read.Items(object, "configs"));
  topic.inherited = ReadConfigs(read, read.Items(object, "inherited"));
  topic.saved_ms = read.Number(object, "saved_ms", 0, INT64_MAX);
  topic.started_ms = read.OptionalNumber(object, "started_ms", INT64_MAX);
  topic.is_stale = read.OptionalNumber(object, "stale", 1) == 1;
  topic.are_keys_checked = read.OptionalNumber(object, "keys_checked", 1) == 1;
  topic.next_group_in_keys =
      static_cast<uint64_t>(read.OptionalNumber(object, "next_raft_group", INT64_MAX));
  for (const json::value& partition : read.Items(object, "partitions")) {
    if (read.invalid() == nullptr) topic.partitions.push_back(ReadPartition(read, partition));
  }
  read.Require(!topic.partitions.empty(), "partitions");
  for (const json::value& acl : read.OptionalItems(object, "removed_denials")) {
    if (read.invalid() == nullptr) topic.removed_denials.push_back(ReadAcl(read, acl));
  }
  for (const json::value& group : read.OptionalItems(object, "share_groups")) {
    topic.share_groups[read.Text(group, "id")] = ReadConfigs(read, read.Items(group, "configs"));
  }
  return topic;
}

client::User ReadUser(FieldReader& read, const json::value& object) {
  client::User user{read.Text(object, "name")};
  for (const json::value& credential : read.Items(object, "credentials")) {
    const auto mechanism = static_cast<sasl::Mechanism>(
        read.Number(credential, "mechanism", static_cast<int>(sasl::Mechanism::kScramSha256),
                    static_cast<int>(sasl::Mechanism::kScramSha512)));
    user.iterations[mechanism] =
        static_cast<int32_t>(read.Number(credential, "iterations", INT32_MIN, INT32_MAX));
  }
  return user;
}

// Returns null for invalid JSON.
json::value ParseJson(std::string_view text) {
  json::error_code error;
  return json::parse({text.data(), text.size()}, error);
}

}  // namespace

std::string DataFileName(size_t index) { return fmt::format("{:08}.data", index + 1); }

std::string DataObjectName(const Manifest& manifest, size_t index) {
  return fmt::format("{:08}-{:08x}.data", index + 1, manifest.files[index].crc);
}

std::string SealManifest(std::string_view body) {
  const json::object head{
      {"format", kFormatName}, {"version", kFormatVersion}, {"crc32c", Crc32c(body)}};
  return fmt::format("{}\n{}", json::serialize(head), body);
}

std::string EncodeManifest(const Manifest& manifest) {
  json::array topics;
  for (const Topic& topic : manifest.topics) topics.push_back(ToJson(topic));
  json::array files;
  for (const DataFile& file : manifest.files) {
    files.push_back(json::object{{"bytes", file.bytes}, {"crc32c", file.crc}});
  }
  json::object body{{"cluster_id", Escaped(manifest.cluster_id)},
                    {"topics", std::move(topics)},
                    {"files", std::move(files)}};
  AddOptionalItems(body, "acls", manifest.acls);
  AddOptionalItems(body, "users", manifest.users);
  return SealManifest(json::serialize(body) + "\n");
}

absl::StatusOr<Manifest> DecodeManifest(std::string_view bytes) {
  const size_t head_bytes = bytes.find('\n') + 1;  // 0 if there is no line break.
  const json::value head = ParseJson(bytes.substr(0, head_bytes));
  FieldReader read;
  read.Require(read.Text(head, "format") == kFormatName, "format");
  const int64_t version = read.Number(head, "version", 1, INT64_MAX);
  if (read.invalid() != nullptr) return absl::DataLossError("its first line is invalid");
  if (version > kFormatVersion) {
    return absl::UnimplementedError(fmt::format(
        "it has format version {}, and this garam reads up to {}", version, kFormatVersion));
  }
  if (read.Number(head, "crc32c", -1, UINT32_MAX) != Crc32c(bytes.substr(head_bytes))) {
    return absl::DataLossError("its checksum is wrong");
  }
  const json::value body = ParseJson(bytes.substr(head_bytes));
  Manifest manifest{read.Text(body, "cluster_id")};
  std::set<std::string> names;
  for (const json::value& topic : read.Items(body, "topics")) {
    if (read.invalid() != nullptr) break;
    manifest.topics.push_back(ReadTopic(read, topic));
    read.Require(names.insert(manifest.topics.back().name).second, "name");
  }
  for (const json::value& file : read.Items(body, "files")) {
    manifest.files.push_back({read.Number(file, "bytes", 0, INT64_MAX),
                              static_cast<uint32_t>(read.Number(file, "crc32c", 0, UINT32_MAX))});
  }
  for (const json::value& acl : read.OptionalItems(body, "acls")) {
    if (read.invalid() == nullptr) manifest.acls.push_back(ReadAcl(read, acl));
  }
  for (const json::value& user : read.OptionalItems(body, "users")) {
    if (read.invalid() == nullptr) manifest.users.push_back(ReadUser(read, user));
  }
  if (read.invalid() == nullptr) return manifest;
  return absl::DataLossError(fmt::format("its field \"{}\" is invalid", read.invalid()));
}

}  // namespace garam::backup

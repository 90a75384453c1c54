#include "coordinator/groups/streams/streams_topology.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/status.h"

namespace garam {
namespace {

using Subtopology = StreamsTopology::Subtopology;
using TopicInfo = StreamsTopology::TopicInfo;
using enum StreamsStatusCode;

constexpr size_t kSubtopologiesMax = 1000;

absl::Status InvalidTopology(std::string_view reason) {
  return MakeError(Errc::kStreamsInvalidTopology, reason);
}

// Lists only the first names, because a status is sent with every heartbeat response.
std::string ListOfTopics(const std::set<std::string>& names) {
  constexpr size_t kListedMax = 20;
  if (names.size() <= kListedMax) return absl::StrJoin(names, ", ");
  return absl::StrCat(absl::StrJoin(names.begin(), std::next(names.begin(), kListedMax), ", "),
                      " and ", names.size() - kListedMax, " more");
}

std::vector<std::string> InputsOf(const Subtopology& subtopology) {
  std::vector<std::string> inputs = subtopology.source_topics;
  for (const TopicInfo& topic : subtopology.repartition_source_topics) inputs.push_back(topic.name);
  return inputs;
}

class Planner {
 public:
  Planner(const StreamsTopology& topology, const GroupTopics& topics)
      : topology_(topology), topics_(topics) {
    for (const Subtopology& subtopology : topology.subtopologies) {
      for (const TopicInfo& topic : subtopology.repartition_source_topics) {
        repartition_.emplace(topic.name, &topic);
      }
      for (const std::string& topic : InputsOf(subtopology)) {
        readers_[topic].push_back(&subtopology);
      }
    }
  }

  absl::StatusOr<TopologyPlan> Plan() {
    if (!FindSources()) return std::move(plan_);
    RETURN_IF_ERROR(CountRepartitionTopics());
    if (!AlignCopartitionedTopics()) return std::move(plan_);
    RETURN_IF_ERROR(CountTasks());
    FindInternalTopics();
    if (plan_.topic_error) plan_.subtopologies.clear();
    return std::move(plan_);
  }

 private:
  using Counts = std::map<std::string, int32_t>;

  bool Fail(StreamsStatusCode code, std::string detail) {
    plan_.topic_error = {code, std::move(detail)};
    return false;
  }

  static std::string Format(const Counts& counts) {
    return absl::StrJoin(counts, ", ", absl::PairFormatter("="));
  }

  bool FindSources() {
    std::set<std::string> missing;
    for (const Subtopology& subtopology : topology_.subtopologies) {
      for (const std::string& name : subtopology.source_topics) {
        if (repartition_.contains(name)) continue;
        if (const std::optional<AssignorTopic> topic = topics_.Find(name)) {
          plan_.partitions[name] = topic->partition_count;
        } else {
          missing.insert(name);
        }
      }
    }
    return missing.empty() ||
           Fail(kMissingSourceTopics,
                absl::StrCat("Source topics ", ListOfTopics(missing), " are missing."));
  }

  // Unless the application specifies it, a repartition topic has as many partitions as the largest
  // input of the subtopologies that write to it. Such an input may itself be a repartition topic,
  // so the known counts are propagated through the topology, the largest first.
  absl::Status CountRepartitionTopics() {
    for (const auto& [name, topic] : repartition_) {
      if (topic->partitions > 0) plan_.partitions[name] = topic->partitions;
    }
    std::vector<std::pair<int32_t, std::string>> known;
    for (const auto& [name, count] : plan_.partitions) known.emplace_back(count, name);
    std::sort(known.rbegin(), known.rend());
    std::set<const Subtopology*> reached;
    for (const auto& [count, name] : known) Propagate(count, name, reached);
    std::vector<std::string> unknown;
    for (const auto& [name, topic] : repartition_) {
      if (!plan_.partitions.contains(name)) unknown.push_back(name);
    }
    if (unknown.empty()) return absl::OkStatus();
    return InvalidTopology(absl::StrCat(
        "Cannot determine the partition count of these repartition topics: ",
        absl::StrJoin(unknown, ", "), ". No subtopology writes to them, or they form a cycle."));
  }

  void Propagate(int32_t count, const std::string& from, std::set<const Subtopology*>& reached) {
    std::vector<std::string> pending{from};
    while (!pending.empty()) {
      const std::string topic = std::move(pending.back());
      pending.pop_back();
      for (const Subtopology* const reader : readers_[topic]) {
        if (!reached.insert(reader).second) continue;
        for (const std::string& sink : reader->repartition_sink_topics) {
          if (repartition_.contains(sink) && plan_.partitions.emplace(sink, count).second) {
            pending.push_back(sink);
          }
        }
      }
    }
  }

  // Topics that are joined must have their keys in the same partitions.
  bool AlignCopartitionedTopics() {
    for (const Subtopology& subtopology : topology_.subtopologies) {
      for (const StreamsTopology::CopartitionGroup& group : subtopology.copartition_groups) {
        if (!Align(subtopology, group)) return false;
      }
    }
    return true;
  }

  bool Align(const Subtopology& subtopology, const StreamsTopology::CopartitionGroup& group) {
    Counts fixed;  // Source topics, and counts that the application specifies.
    std::set<std::string> flexible;
    for (const int16_t index : group.source_topics) {
      const std::string& name = subtopology.source_topics[index];
      fixed[name] = plan_.partitions.at(name);
    }
    for (const int16_t index : group.repartition_source_topics) {
      const TopicInfo& topic = subtopology.repartition_source_topics[index];
      if (topic.partitions > 0) {
        fixed[topic.name] = topic.partitions;
      } else {
        flexible.insert(topic.name);
      }
    }
    const auto count_of = [](const auto& topic) { return topic.second; };
    int32_t count = 0;
    for (const std::string& name : flexible) count = std::max(count, plan_.partitions.at(name));
    if (!fixed.empty()) count = count_of(*fixed.begin());
    for (const auto& topic : fixed) {
      if (count_of(topic) == count) continue;
      return Fail(kIncorrectlyPartitionedTopics,
                  absl::StrCat("Following topics do not have the same number of partitions: [",
                               Format(fixed), "]"));
    }
    for (const std::string& name : flexible) plan_.partitions[name] = count;
    return true;
  }

  absl::Status CountTasks() {
    size_t total = 0;
    for (const Subtopology& from : topology_.subtopologies) {
      TopologyPlan::Subtopology& subtopology = plan_.subtopologies[from.subtopology_id];
      subtopology.inputs = InputsOf(from);
      subtopology.is_stateful = !from.state_changelog_topics.empty();
      for (const std::string& input : subtopology.inputs) {
        subtopology.tasks = std::max(subtopology.tasks, plan_.partitions.at(input));
      }
      total += static_cast<size_t>(subtopology.tasks);
      for (const TopicInfo& changelog : from.state_changelog_topics) {
        plan_.partitions[changelog.name] = subtopology.tasks;
      }
    }
    if (total <= kTasksMax) return absl::OkStatus();
    return InvalidTopology(
        absl::StrCat("The topology has ", total, " tasks, but the limit is ", kTasksMax, "."));
  }

  void FindInternalTopics() {
    std::set<std::string> missing;
    const auto check_topic = [&](const TopicInfo& topic) {
      const int32_t expected = plan_.partitions.at(topic.name);
      const std::optional<AssignorTopic> existing = topics_.Find(topic.name);
      if (existing && existing->partition_count != expected) {
        Fail(kIncorrectlyPartitionedTopics,
             absl::StrCat("Existing topic ", topic.name, " has different number of partitions: ",
                          "expected ", expected, ", found ", existing->partition_count));
      }
      if (existing || !missing.insert(topic.name).second) return;
      InternalTopic& to_create =
          plan_.missing.emplace_back(InternalTopic{topic.name, expected, topic.replication_factor});
      for (const auto& config : topic.topic_configs) {
        to_create.configs.emplace_back(config.key, config.value);
      }
    };
    for (const Subtopology& subtopology : topology_.subtopologies) {
      std::for_each(subtopology.repartition_source_topics.begin(),
                    subtopology.repartition_source_topics.end(), check_topic);
      std::for_each(subtopology.state_changelog_topics.begin(),
                    subtopology.state_changelog_topics.end(), check_topic);
    }
    if (plan_.topic_error) {
      plan_.missing.clear();
    } else if (!missing.empty()) {
      Fail(kMissingInternalTopics,
           absl::StrCat("Internal topics are missing: [", ListOfTopics(missing), "]"));
    }
  }

  const StreamsTopology& topology_;
  const GroupTopics& topics_;
  std::map<std::string, const TopicInfo*> repartition_;
  std::map<std::string, std::vector<const Subtopology*>> readers_;  // By topic.
  TopologyPlan plan_;
};

bool AreWithin(const std::vector<int16_t>& indexes, size_t size) {
  return std::all_of(indexes.begin(), indexes.end(), [size](int16_t index) {
    return index >= 0 && static_cast<size_t>(index) < size;
  });
}

absl::Status CheckSubtopology(const Subtopology& subtopology) {
  if (subtopology.subtopology_id.size() > kStreamsIdBytesMax) {
    return InvalidTopology(
        absl::StrCat("A subtopology id may have at most ", kStreamsIdBytesMax, " bytes."));
  }
  if (!subtopology.source_topic_regex.empty()) {
    return InvalidRequest("Regular expressions for source topics are not supported yet.");
  }
  for (const TopicInfo& topic : subtopology.state_changelog_topics) {
    if (topic.partitions == 0) continue;
    return InvalidTopology(absl::StrCat("Changelog topic ", topic.name,
                                        " must have an undefined partition count, but it is set "
                                        "to ",
                                        topic.partitions, "."));
  }
  for (const StreamsTopology::CopartitionGroup& group : subtopology.copartition_groups) {
    if (!AreWithin(group.source_topics, subtopology.source_topics.size()) ||
        !AreWithin(group.repartition_source_topics, subtopology.repartition_source_topics.size())) {
      return InvalidTopology("A copartition group names a topic that is not in its subtopology.");
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckTopology(const StreamsTopology& topology) {
  if (topology.subtopologies.size() > kSubtopologiesMax) {
    return InvalidTopology(
        absl::StrCat("A topology may have at most ", kSubtopologiesMax, " subtopologies."));
  }
  std::set<std::string_view> ids;
  for (const Subtopology& subtopology : topology.subtopologies) {
    RETURN_IF_ERROR(CheckSubtopology(subtopology));
    if (ids.insert(subtopology.subtopology_id).second) continue;
    return InvalidTopology(
        absl::StrCat("Subtopology ", subtopology.subtopology_id, " is defined twice."));
  }
  return absl::OkStatus();
}

absl::StatusOr<TopologyPlan> PlanTopology(const StreamsTopology& topology,
                                          const GroupTopics& topics) {
  return Planner(topology, topics).Plan();
}

int64_t HashTopicsOf(const StreamsTopology& topology, const GroupTopics& topics) {
  std::set<std::string> names;
  for (const Subtopology& subtopology : topology.subtopologies) {
    for (std::string& name : InputsOf(subtopology)) names.insert(std::move(name));
    for (const TopicInfo& topic : subtopology.state_changelog_topics) names.insert(topic.name);
  }
  std::vector<AssignorTopic> found;
  for (const std::string& name : names) {
    if (std::optional<AssignorTopic> topic = topics.Find(name)) found.push_back(*std::move(topic));
  }
  return HashTopics(found);
}

bool Reads(const Subtopology& subtopology, const std::string& topic) {
  const std::vector<std::string>& sources = subtopology.source_topics;
  const std::vector<TopicInfo>& repartition = subtopology.repartition_source_topics;
  return std::ranges::contains(sources, topic) ||
         std::any_of(repartition.begin(), repartition.end(),
                     [&](const TopicInfo& info) { return info.name == topic; });
}

}  // namespace garam

#include "broker/config/group_bounds.h"

#include "absl/strings/str_cat.h"
#include "broker/config/config_registry.h"

namespace garam {

std::string StaticBrokerValue(const BrokerConfig& broker, std::string_view key) {
  const auto given = broker.given.find(std::string(key));
  return given == broker.given.end() ? FindBrokerOption(key)->fallback
                                     : std::string(ConfigTrim(given->second));
}

std::optional<GroupConfigBounds> GroupConfigBoundsOf(const BrokerConfig& broker,
                                                     std::string_view key) {
  const size_t dot = key.find('.');
  const std::string type(key.substr(0, dot));
  std::string name(key.substr(dot + 1));
  if (name.starts_with("num.")) name = name.substr(4);  // num.standby.replicas
  const std::string min_key = absl::StrCat("group.", type, ".min.", name);
  const std::string max_key = absl::StrCat("group.", type, ".max.", name);
  if (FindBrokerOption(max_key) == nullptr) return std::nullopt;
  const bool has_min = FindBrokerOption(min_key) != nullptr;
  return GroupConfigBounds{.min = has_min ? ConfigInt(StaticBrokerValue(broker, min_key)) : 0,
                           .max = ConfigInt(StaticBrokerValue(broker, max_key))};
}

}  // namespace garam

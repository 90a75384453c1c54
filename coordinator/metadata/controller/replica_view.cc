#include "coordinator/metadata/controller/replica_view.h"

#include "absl/strings/str_cat.h"

namespace garam {

std::string BrokersAreDown(const std::set<NodeId>& nodes) {
  if (nodes.size() == 1) return absl::StrCat("broker ", nodes.begin()->value(), " is down");
  std::string text = "brokers";
  for (const NodeId node : nodes) {
    const char* const separator = node == *nodes.begin()    ? " "
                                  : node == *nodes.rbegin() ? " and "
                                                            : ", ";
    absl::StrAppend(&text, separator, node.value());
  }
  return text + " are down";
}

std::string JoinNodes(const std::set<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes) absl::StrAppend(&text, text.empty() ? "" : ",", node.value());
  return text;
}

}  // namespace garam

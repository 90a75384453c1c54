#include "broker/http/metric_aliases.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/metrics/metrics.h"

namespace garam {
namespace {

constexpr char kRequestsAlias[] = "kafka_network_requestmetrics_requestspersec";
constexpr char kFetchLabel[] = "request=\"Fetch\"";

// Empty if the metric has no alias.
std::string AliasOf(absl::string_view name) {
  if (!absl::StartsWith(name, "kafka_")) return "";
  absl::string_view stem = name;
  if (absl::ConsumeSuffix(&stem, "_total")) return absl::StrCat(stem, "persec");
  std::string alias = absl::StrReplaceAll(
      name, {{"_raftmetrics_", "_raft_metrics_"},
             {"_socket_server_metrics_", "_socketservermetrics_"},
             {"networkprocessoravgidle_percent", "networkprocessoravgidlepercent"},
             {"requesthandleravgidle_percent", "requesthandleravgidlepercent_oneminuterate"}});
  if (alias == name) alias.clear();
  return alias;
}

// `rest` has the labels and the value. Kafka counts a consumer's fetch under two labels, and only
// consumers fetch from Garam.
void AppendAliasSeries(const std::string& alias, absl::string_view rest, std::string& text) {
  absl::StrAppend(&text, alias, rest, "\n");
  if (alias != kRequestsAlias || !absl::StrContains(rest, kFetchLabel)) return;
  absl::StrAppend(&text, alias,
                  absl::StrReplaceAll(rest, {{kFetchLabel, "request=\"FetchConsumer\""}}), "\n");
}

}  // namespace

std::string MetricAliasesOf(std::string_view page) {
  std::string text;
  absl::string_view name;
  std::string alias;
  for (absl::string_view line : absl::StrSplit(absl::string_view(page.data(), page.size()), '\n')) {
    if (absl::ConsumePrefix(&line, "# TYPE ")) {
      name = line.substr(0, line.find(' '));
      alias = AliasOf(name);
      if (alias.empty()) continue;
      // Some scrapers would add _total to the name of a counter.
      absl::StrAppend(&text, "# HELP ", alias, " Alias of ", name, "\n# TYPE ", alias,
                      " untyped\n");
    } else if (!alias.empty() && absl::ConsumePrefix(&line, name)) {
      AppendAliasSeries(alias, line, text);
    }
  }
  return text;
}

std::string MetricAliasesSection() {
  std::string text =
      "\n## Aliases\n\n"
      "These names are for the [dashboards of the JMX exporter](jmx-exporter.md). A name that "
      "ends\nin `persec` is a total, not a rate.\n\n| alias | metric |\n|---|---|\n";
  for (const MetricFamily* family : MetricFamily::All()) {
    const char* const name = family->text().name;
    const std::string alias = AliasOf(name);
    if (!alias.empty()) absl::StrAppend(&text, "| `", alias, "` | `", name, "` |\n");
  }
  return text;
}

}  // namespace garam

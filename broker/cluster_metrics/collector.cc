#include "broker/cluster_metrics/collector.h"

#include <utility>

#include "broker/cluster_metrics/local_report.h"

namespace garam {
namespace {

// A broker that takes longer is left out.
constexpr Duration kAnswerMax = Millis(1000);
// Retention may drop the record whose time is known.
constexpr Duration kTimeKept = std::chrono::seconds(60);

}  // namespace

void ClusterMetricsCollector::Answer(MetricsRequest question, MetricsDone done) {
  ReportLocalMetrics(env_.executors, env_.partitions, env_.image(), std::move(question),
                     std::move(done));
}

// `done` once everybody has answered, or time is up.
void ClusterMetricsCollector::Ask(const Questions& questions,
                                  absl::AnyInvocable<void(Answers) &&> done) {
  struct Asking {
    absl::AnyInvocable<void(Answers) &&> done;
    size_t missing;
    Answers answers{};
    TimerId timer = kNoTimer;
  };
  const auto asking = std::make_shared<Asking>(Asking{std::move(done), questions.size()});
  const auto finish = [asking] {
    if (asking->done != nullptr) {
      std::exchange(asking->done, nullptr)(std::move(asking->answers));
    }
  };
  if (questions.empty()) return finish();
  asking->timer = home().PostAt(env_.clock.Mono() + kAnswerMax, finish);
  for (const auto& [node, question] : questions) {
    MetricsDone take = [this, asking, finish, node = node](absl::StatusOr<MetricsResponse> answer) {
      if (answer.ok()) asking->answers[node] = *std::move(answer);
      if (--asking->missing > 0) return;
      home().Cancel(asking->timer);
      finish();
    };
    if (node == env_.self) {
      Answer(question, std::move(take));
    } else {
      env_.control.RequestMetrics(node, question, std::move(take));
    }
  }
}

// One question for each offset that some group has committed, to the partition's leader. What is
// not asked for any more is forgotten.
ClusterMetricsCollector::Questions ClusterMetricsCollector::QuestionsAbout(
    const std::vector<GroupReport>& groups) {
  const MonoTime now = env_.clock.Mono();
  Questions questions;
  UnreadMap wanted;
  for (const GroupReport& group : groups) {
    for (const auto& position : group.committed) {
      const auto [place, added] = wanted.try_emplace(position);
      if (!added) continue;
      KnownUnread& known = place->second;
      if (const auto before = unread_.find(position); before != unread_.end()) {
        known = before->second;
      }
      const bool timed = known.unread.timestamp_ms < 0 || now - known.timed_at > kTimeKept;
      const NodeId leader = env_.state_of(position.first).leader;
      if (leader == kNoNode) continue;
      questions[leader].positions.push_back({position.first, position.second, timed});
    }
  }
  unread_ = std::move(wanted);
  return questions;
}

void ClusterMetricsCollector::Learn(const Questions& questions, const Answers& answers) {
  const MonoTime now = env_.clock.Mono();
  for (const auto& [node, answer] : answers) {
    const std::vector<MetricsRequest::Position>& positions = questions.at(node).positions;
    if (answer.unread.size() != positions.size()) continue;
    for (size_t i = 0; i < positions.size(); ++i) {
      const auto known = unread_.find({positions[i].partition, positions[i].offset});
      if (known == unread_.end() || answer.unread[i].end < Offset(0)) continue;
      known->second.unread.end = answer.unread[i].end;
      if (!positions[i].timed) continue;
      known->second.unread.timestamp_ms = answer.unread[i].timestamp_ms;
      known->second.timed_at = now;
    }
  }
}

void ClusterMetricsCollector::GatherOwn(Metrics::Gathered done) {
  home().Post([this, done = std::move(done)]() mutable {
    // What is committed first, then where the logs end: so nobody seems to be ahead.
    Answer({.report = true}, [this,
                              done = std::move(done)](absl::StatusOr<MetricsResponse> own) mutable {
      Questions questions = QuestionsAbout(own->report.groups);
      Ask(questions, [this, questions, report = std::move(own->report),
                      done = std::move(done)](const Answers& answers) mutable {
        Learn(questions, answers);
        std::move(done)([image = env_.image(), state_of = env_.state_of, report = std::move(report),
                         unread = unread_, now_ms = env_.clock.WallMs()](MetricSink& sink) {
          WritePartitions(*image, state_of, report.led, sink);
          WriteGroups(*image, report.groups, unread, now_ms, sink);
          WriteTransactions(report, now_ms, sink);
        });
      });
    });
  });
}

void ClusterMetricsCollector::GatherCluster(Metrics::Gathered done) {
  home().Post([this, done = std::move(done)]() mutable {
    std::set<NodeId> live = env_.live_brokers();
    Questions questions;
    for (NodeId node : live) questions[node].report = true;
    Ask(questions, [this, live = std::move(live), done = std::move(done)](Answers answers) mutable {
      std::move(done)(
          [view = ClusterView{env_.image(), env_.state_of, std::move(live), std::move(answers)}](
              MetricSink& sink) { WriteCluster(view, sink); });
    });
  });
}

}  // namespace garam

// kafka-share-consumer-perf-test.
#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <deque>
#include <ostream>
#include <thread>

#include "cli/kafka/commands.h"
#include "cli/kafka/perf/consumer_perf_options.h"
#include "cli/kafka/perf/perf_stats.h"
#include "cli/kafka/records/console_properties.h"
#include "cli/kafka/records/share_consumer_events.h"
#include "client/share/share_consumer.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using std::chrono::milliseconds;
using Type = Option::Type;

constexpr Option kSharePerfOptions[] = {
    {"topic", "REQUIRED: The topic to read.", Type::kText, "topic"},
    {"group", "The share group to join. The default is perf-share-consumer.", Type::kText, "gid"},
    {"threads", "The number of share consumers. The default is 1.", Type::kInteger, "count"},
    {"show-consumer-stats", "Also print a line for each share consumer."},
    {"fetch-size", "The maximum bytes in a fetch response. The default is 1048576.", Type::kInteger,
     "size"},
    {"socket-buffer-size", "No effect: the kernel sizes the receive buffer.", Type::kInteger,
     "size"},
};
constexpr auto kSharePerfAllOptions = JoinOptions(kSharePerfOptions, kCommonConsumerPerfOptions);
constexpr Syntax kSharePerfSyntax{
    .summary = "This tool is used to verify the share consumer performance.",
    .options = kSharePerfAllOptions,
    .explains_unknown = true};

constexpr int64_t kSharePerfThreadsMax = 1000;  // The highest group.share.max.size.
// The main thread wakes the consumers at the end, so they need not poll often.
constexpr milliseconds kSharePerfPollTimeout{60'000};

// Runs the consumers, each on its own thread, until they have accepted enough records together.
class SharePerfTest {
 public:
  SharePerfTest(Invocation& invocation, ConsumerPerfSettings settings)
      : invocation_(invocation), settings_(std::move(settings)) {}

  absl::Status Run(const client::ShareConsumerSettings& common, const std::string& topic,
                   int64_t count) {
    for (int64_t number = 1; number <= count; ++number) {
      client::ShareConsumerSettings own = common;
      if (count > 1) own.client.client_id += fmt::format("-{}", number);
      Member& member = members_.emplace_back();
      member.client_id = own.client.client_id;
      member.consumer = std::make_unique<client::ShareConsumer>(
          std::move(own), std::vector{topic}, invocation_.network,
          LoggedShareEvents([this](std::string_view line) {
            const MutexLock lock(mutex_);
            LogWarning(invocation_, line);
          }));
      member.thread = std::thread([this, &member, number] { Consume(member, number); });
    }
    AwaitEnd();
    for (Member& member : members_) member.consumer->Wake();
    for (Member& member : members_) member.thread.join();
    const MutexLock lock(mutex_);
    return failure_;
  }

  void Print(bool has_consumer_lines) const {
    const MutexLock lock(mutex_);
    ConsumerStats all{.begin = begin_ms_, .end = begin_ms_ + SinceBeginMs(*end_)};
    client::Time first_assigned = *end_;
    for (const Member& member : members_) {
      first_assigned = std::min(first_assigned, member.consumer->first_assigned().value_or(*end_));
    }
    all.join_ms = SinceBeginMs(first_assigned);
    ConsumerStats one = all;
    for (size_t i = 0; i < members_.size(); ++i) {
      all.records += one.records = members_[i].stats.records;
      all.bytes += one.bytes = members_[i].stats.bytes;
      if (!has_consumer_lines) continue;
      invocation_.out << fmt::format(
          "Share consumer {} having client id {} consumption metrics- {}\n", i + 1,
          members_[i].client_id, ShareConsumerLine(one, one, settings_.date_format));
    }
    if (all.records < settings_.records) invocation_.out << PerfTimeoutWarning(settings_);
    invocation_.out << ShareConsumerLine(all, all, settings_.date_format) << "\n";
  }

 private:
  struct Member {
    std::string client_id;
    std::unique_ptr<client::ShareConsumer> consumer;
    ConsumerStats stats;
    ConsumerStats interval;
    std::thread thread;
  };

  int64_t SinceBeginMs(client::Time time) const {
    return std::chrono::duration_cast<milliseconds>(time - begin_).count();
  }

  void AwaitEnd() {
    MutexLock lock(mutex_);
    const milliseconds timeout(std::clamp<int64_t>(settings_.timeout_ms, 0, INT32_MAX));
    while (!end_ && records_ < settings_.records && client::Time::clock::now() < last_ + timeout) {
      ended_.wait_until(lock.native(), last_ + timeout);
    }
    End();
  }

  void End() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (!end_) end_ = client::Time::clock::now();
    is_over_ = true;
    ended_.notify_one();
  }

  void Consume(Member& member, int64_t number) {
    member.interval.begin = begin_ms_;
    while (!is_over_) {
      const absl::Status status = AcceptNext(member, number);
      if (status.ok()) continue;
      const MutexLock lock(mutex_);
      failure_.Update(status);
      End();
    }
    member.consumer->Close();
  }

  absl::Status AcceptNext(Member& member, int64_t number) {
    ASSIGN_OR_RETURN(client::ShareDelivery* const delivery,
                     member.consumer->Poll(kSharePerfPollTimeout));
    if (delivery == nullptr || is_over_) return absl::OkStatus();
    ConsumerStats read;
    RETURN_IF_ERROR(delivery->ForEach([&](const client::ShareRecord& record) {
      ++read.records;
      read.bytes += record.fields.key.size() + record.fields.value.value_or("").size();
      delivery->Acknowledge(record, client::AcknowledgeType::kAccept);
      return true;
    }));
    for (ConsumerStats* stats : {&member.stats, &member.interval}) {
      stats->records += read.records;
      stats->bytes += read.bytes;
    }
    const MutexLock lock(mutex_);
    last_ = client::Time::clock::now();
    records_ += read.records;
    if (records_ >= settings_.records) End();
    member.interval.end = begin_ms_ + SinceBeginMs(last_);
    if (settings_.has_intervals &&
        member.interval.end - member.interval.begin >= settings_.interval_ms) {
      invocation_.out << ShareConsumerLine(member.stats, member.interval, settings_.date_format)
                      << " for share consumer " << number << "\n"
                      << std::flush;
      member.interval = {.begin = member.interval.end};
    }
    return absl::OkStatus();
  }

  Invocation& invocation_;
  const ConsumerPerfSettings settings_;
  const int64_t begin_ms_ = SystemClock().WallMs();
  const client::Time begin_ = client::Time::clock::now();
  std::atomic<bool> is_over_ = false;

  mutable Mutex mutex_;  // Guards the output too.
  std::condition_variable ended_;
  int64_t records_ ABSL_GUARDED_BY(mutex_) = 0;
  client::Time last_ ABSL_GUARDED_BY(mutex_) = begin_;  // When any consumer last received records.
  std::optional<client::Time> end_ ABSL_GUARDED_BY(mutex_);
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);

  std::deque<Member> members_;
};

absl::StatusOr<int> MeasureShareConsumers(Invocation& invocation, const Options& options) {
  RETURN_IF_ERROR(CheckRequired(options, {"topic", "bootstrap-server"}));
  RETURN_IF_ERROR(CheckPerfRecordOptions(options, invocation.out));
  ASSIGN_OR_RETURN(ConsumerPerfSettings settings, ConsumerPerfSettingsOf(options));
  if (!options.Has("hide-header")) {
    invocation.out << "start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, "
                      "data.consumed.in.nMsg, fetch.time.ms\n"
                   << std::flush;
  }
  RETURN_IF_ERROR(CheckReportingInterval(settings));
  const int64_t threads = options.Number("threads").value_or(1);
  if (threads < 1 || threads > kSharePerfThreadsMax) {
    return absl::InvalidArgumentError(
        fmt::format("--threads must be from 1 to {}.", kSharePerfThreadsMax));
  }
  ASSIGN_OR_RETURN(client::Properties properties, ReadPerfProperties(options));
  properties["group.id"] = options.Text("group").value_or("perf-share-consumer");
  properties["fetch.max.bytes"] = options.Text("fetch-size").value_or("1048576");
  properties.emplace("client.id", "perf-share-consumer-client");
  ASSIGN_OR_RETURN(const client::ShareConsumerSettings consumer,
                   client::ShareConsumerSettingsOf(properties, invocation.network));
  SharePerfTest test(invocation, std::move(settings));
  RETURN_IF_ERROR(test.Run(consumer, *options.Text("topic"), threads));
  test.Print(options.Has("show-consumer-stats"));
  WarnOfPrintMetrics(invocation, options);
  return 0;
}

}  // namespace

int RunKafkaShareConsumerPerfTest(Invocation& invocation) {
  return RunWithOptions(invocation, kSharePerfSyntax, [&](const Options& options) {
    return MeasureShareConsumers(invocation, options);
  });
}

}  // namespace garam::cli

// The engine of faults: ends brokers and brings them back.
//
// Threads: one. Nothing here waits.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/experiment/child.h"

namespace garam::experiment {

class Brokers {
 public:
  virtual ~Brokers() = default;
  // `signal` is SIGKILL, SIGTERM or SIGSTOP.
  virtual absl::Status End(int32_t broker, int signal) = 0;
  // Whether the broker has got the signal when End returns.
  virtual bool SignalsAtOnce() const = 0;
  // True once what End was to do is done.
  virtual absl::StatusOr<bool> HasEnded() = 0;
  virtual absl::Status BringBack() = 0;
  // Fails where a broker is gone that nobody has ended.
  virtual absl::Status Check() = 0;
};

// Brokers of this machine in a fresh folder, on free ports of the loopback interface, with ids from
// 1 on. They end with it, and the folder goes.
class LocalBrokers final : public Brokers {
 public:
  struct Settings {
    // A line for the shell, in which {config} stands for the broker's server.properties. Kafka's
    // brokers take what is in there, too.
    std::string command;
    int count = 3;
    std::vector<std::string> lines{};  // Of every broker's properties.
  };
  // Returns before they serve anybody.
  static absl::StatusOr<std::unique_ptr<LocalBrokers>> Start(const Settings& settings);
  ~LocalBrokers() override;

  std::string bootstrap() const;
  const std::string& folder() const { return folder_; }
  // Leaves data and logs where they are.
  void KeepFolder() { keeps_folder_ = true; }

  absl::Status End(int32_t broker, int signal) override;
  bool SignalsAtOnce() const override { return true; }
  absl::StatusOr<bool> HasEnded() override;
  absl::Status BringBack() override;
  absl::Status Check() override;

 private:
  LocalBrokers(std::string command, std::string folder)
      : command_(std::move(command)), folder_(std::move(folder)) {}

  absl::Status Configure(const Settings& settings);
  absl::Status StartOne(int32_t broker);

  const std::string command_;
  const std::string folder_;
  bool keeps_folder_ = false;
  std::vector<int> ports_;
  std::map<int32_t, std::unique_ptr<Child>> children_;
  int32_t ended_ = -1;
  int signal_ = 0;
};

// Brokers that somebody else runs, by commands for a shell in which {node} stands for the broker's
// id and {signal} for KILL, TERM or STOP.
class CommandedBrokers final : public Brokers {
 public:
  // `start` is empty where brokers come back by themselves.
  CommandedBrokers(std::string kill, std::string start)
      : kill_(std::move(kill)), start_(std::move(start)) {}

  absl::Status End(int32_t broker, int signal) override;
  bool SignalsAtOnce() const override { return false; }
  absl::StatusOr<bool> HasEnded() override;
  absl::Status BringBack() override;
  absl::Status Check() override;

 private:
  absl::Status Run(const std::string& command);

  const std::string kill_;
  const std::string start_;
  int32_t ended_ = -1;
  int signal_ = 0;
  std::string command_;
  std::unique_ptr<Child> running_;
};

}  // namespace garam::experiment

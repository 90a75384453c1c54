// Fault injection: kills brokers and restarts them, or makes their disks or networks fail.
//
// Threads: one. No call waits for a broker.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/experiment/child.h"
#include "cli/experiment/peer_proxy.h"
#include "cli/experiment/sync_gate.h"

namespace garam::experiment {

// What Brokers::Kill does to a broker, until Brokers::Restart.
enum class Fault {
  kSignal,
  kDisk,     // Its syncs hang.
  kNetwork,  // It is cut off from the other brokers, but not from clients. One broker at a time.
};

class Brokers {
 public:
  virtual ~Brokers() = default;
  // `signal` is SIGKILL, SIGTERM or SIGSTOP, and the same for all brokers that are down together.
  virtual absl::Status Kill(int32_t broker, int signal) = 0;
  // True if the broker has received the signal by the time Kill returns.
  virtual bool SignalsImmediately() const = 0;
  // True once the last Kill has taken effect.
  virtual absl::StatusOr<bool> HasStopped() = 0;
  // Restarts the most recently killed broker that is still down.
  virtual absl::Status Restart() = 0;
  // Fails if a broker has exited unexpectedly, or a command has failed.
  virtual absl::Status Check() = 0;
};

// Runs brokers on this machine in a temporary directory, on free loopback ports, with ids from 1.
// The destructor kills them and deletes the directory.
class LocalBrokers final : public Brokers {
 public:
  struct Settings {
    // A shell command, in which {config} is replaced by the path of the broker's server.properties.
    // Apache Kafka accepts the same file.
    std::string command;
    int count = 3;
    std::vector<std::string> lines{};  // Added to every broker's properties.
    Fault fault = Fault::kSignal;
  };
  // Does not wait until the brokers are ready.
  static absl::StatusOr<std::unique_ptr<LocalBrokers>> Start(const Settings& settings);
  ~LocalBrokers() override;

  std::string bootstrap() const;
  const std::string& directory() const { return directory_; }
  // Keeps the brokers' data and logs after destruction.
  void KeepDirectory() { keeps_directory_ = true; }

  absl::Status Kill(int32_t broker, int signal) override;
  bool SignalsImmediately() const override { return true; }
  absl::StatusOr<bool> HasStopped() override;
  absl::Status Restart() override;
  absl::Status Check() override;

 private:
  LocalBrokers(const Settings& settings, std::string directory)
      : command_(settings.command), fault_(settings.fault), directory_(std::move(directory)) {}

  absl::Status Configure(const Settings& settings);
  absl::Status StartOne(int32_t broker);

  const std::string command_;
  const Fault fault_;
  const std::string directory_;
  bool keeps_directory_ = false;
  std::vector<int> ports_;
  std::map<int32_t, std::unique_ptr<SyncGate>> disks_;  // With Fault::kDisk.
  std::unique_ptr<PeerProxy> proxy_;                    // With Fault::kNetwork.
  std::map<int32_t, std::unique_ptr<ChildProcess>> children_;
  std::vector<int32_t> down_;  // In the order of the kills.
  int signal_ = 0;
};

// Controls the brokers of an existing cluster through shell commands, in which {node} is replaced
// by the broker's id and {signal} by KILL, TERM or STOP.
class ExternalBrokers final : public Brokers {
 public:
  // `start` is empty if the brokers restart automatically.
  ExternalBrokers(std::string kill, std::string start)
      : kill_(std::move(kill)), start_(std::move(start)) {}

  absl::Status Kill(int32_t broker, int signal) override;
  bool SignalsImmediately() const override { return false; }
  absl::StatusOr<bool> HasStopped() override;
  absl::Status Restart() override;
  absl::Status Check() override;

 private:
  struct Command {
    std::string text;
    std::unique_ptr<ChildProcess> process;
  };

  absl::Status Run(const std::string& command, int32_t broker);

  const std::string kill_;
  const std::string start_;
  std::vector<int32_t> down_;  // In the order of the kills.
  int signal_ = 0;
  std::map<int32_t, Command> commands_;  // The latest one for each broker.
  int32_t latest_ = -1;                  // The broker of the latest command.
};

// Ports that are free on all addresses.
std::vector<int> FreePorts(size_t count);

}  // namespace garam::experiment

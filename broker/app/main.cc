// garamd: the broker.
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/mutex.h"
#include "broker/app/broker_process.h"
#include "broker/app/command_line.h"
#include "broker/app/config_page.h"
#include "broker/app/machine_facts.h"
#include "broker/app/process_events.h"
#include "broker/cluster/directory/data_folder.h"
#include "broker/cluster/formation/restart_request.h"
#include "broker/config/broker_config.h"
#include "broker/http/metric_aliases.h"
#include "common/log_thread.h"
#include "common/logging.h"
#include "common/metrics/metrics.h"
#include "common/status.h"
#include "common/text/log_dirs.h"
#include "common/text/text_file.h"
#include "common/text/variables.h"
#include "security/sasl/scram_users.h"
#include "storage/files/posix_file_system.h"

namespace garam {
namespace {

// Loads the configuration with the directory that has the data at the front of log.dirs.
absl::StatusOr<LoadedConfig> LoadWithDataDirectory(ConfigSources& sources) {
  ASSIGN_OR_RETURN(LoadedConfig loaded, LoadBrokerConfig(sources));
  const auto listed = loaded.config.given.find("log.dirs");
  if (listed == loaded.config.given.end()) return loaded;
  std::vector<std::string> directories = DistinctLogDirs(listed->second);
  if (directories.size() < 2) return loaded;
  storage::PosixFileSystem files;
  ASSIGN_OR_RETURN(const std::string found,
                   FindDataDirectory(files, directories, loaded.config.node_id));
  if (found == directories.front()) return loaded;
  std::iter_swap(directories.begin(), std::ranges::find(directories, found));
  sources.sets.push_back("log.dirs=" + absl::StrJoin(directories, ","));
  return LoadBrokerConfig(sources);
}

absl::StatusOr<LoadedConfig> Load(const CommandLine& command_line) {
  ConfigSources sources;
  sources.file_name = command_line.file;
  if (!command_line.file.empty()) {
    ASSIGN_OR_RETURN(sources.file_bytes, ReadFileBytes(command_line.file));
  }
  sources.environment = ProcessVariables();
  sources.sets = command_line.sets;
  sources.machine = DetectMachineFacts();
  ASSIGN_OR_RETURN(LoadedConfig loaded, LoadWithDataDirectory(sources));
  // kafka-storage format may have said who forms the cluster, and who its first users are.
  sources.meta_properties = ReadFileBytes(loaded.config.data_dir + "/meta.properties").value_or("");
  const std::string users_file = loaded.config.data_dir + "/" + sasl::kScramUsersFileName;
  if (access(users_file.c_str(), F_OK) == 0) {
    ASSIGN_OR_RETURN(sources.scram_users, ReadFileBytes(users_file));
  }
  if (sources.meta_properties.empty() && !sources.scram_users.has_value()) return loaded;
  return LoadBrokerConfig(sources);
}

// As many descriptors as the system lets us have: one a connection, a few a partition.
void RaiseFileLimit() {
  rlimit limit;
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

int Fail(const absl::Status& status) {
  LogError("garamd cannot continue: {}", std::string(status.message()));
  return EXIT_FAILURE;
}

int Stop(BrokerProcess& process) {
  LogInfo("stopping");
  const BrokerProcess::Stopped stopped = process.Stop();
  if (stopped == BrokerProcess::Stopped::kNotClosed) {
    LogError("stopped without closing the logs; they will be recovered at the next start");
    std::_Exit(EXIT_FAILURE);
  }
  LogInfo("stopped");
  if (stopped == BrokerProcess::Stopped::kLeftBehind) std::_Exit(EXIT_SUCCESS);
  return EXIT_SUCCESS;
}

// Replaces the process with a new run of the program. Returns only if that is not possible.
void Restart(const CommandLine& command_line, char** argv, const absl::Status& reason) {
  namespace fs = std::filesystem;
  std::error_code error;
  // A pipe cannot be read a second time.
  if (!command_line.file.empty() && !fs::is_regular_file(command_line.file, error)) return;
  const fs::path program = fs::read_symlink("/proc/self/exe", error);
  if (error) return;
  // Libraries open sockets without this flag, and other threads are still using them.
  for (const fs::directory_entry& entry : fs::directory_iterator("/proc/self/fd", error)) {
    int descriptor = 0;
    if (absl::SimpleAtoi(entry.path().filename().string(), &descriptor) &&
        descriptor > STDERR_FILENO) {
      fcntl(descriptor, F_SETFD, FD_CLOEXEC);
    }
  }
  if (error) return;
  LogWarn("{}; restarting", std::string(reason.message()));
  execv(program.c_str(), argv);
}

int Run(const CommandLine& command_line, char** argv) {
  // First: the first process of a container loses a signal that nobody waits for yet.
  ProcessEvents events;
  StartLogThread();
  absl::StatusOr<LoadedConfig> loaded = Load(command_line);
  if (!loaded.ok()) return Fail(loaded.status());
  // No log level hides the warnings of the start, which name the protections that are not in force.
  SetLogLevel(std::min(loaded->config.log_level, LogLevel::kWarn));
  for (const std::string& warning : loaded->warnings) LogWarn("{}", warning);
  for (const std::string& note : loaded->notes) LogInfo("{}", note);
  RaiseFileLimit();
  // Debian's Abseil would record the lock order of each of gRPC's mutexes, as in a debug build.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);

  BrokerProcess process(loaded->config, events);
  absl::Status status = process.Start();
  SetLogLevel(loaded->config.log_level);
  std::unique_ptr<ShutdownWait> wait;
  while (status.ok()) {
    switch (events.Wait(wait == nullptr ? std::nullopt : std::optional(wait->next_check()))) {
      case ProcessEvents::Event::kReady:
        status = process.Serve();
        break;
      case ProcessEvents::Event::kFatal:
        status = events.reason();
        break;
      case ProcessEvents::Event::kTerminate:
        if (loaded->config.shutdown_wait == Duration::zero()) return Stop(process);
        // A kubelet that restarts repeats the signal, which must not end the wait.
        if (wait == nullptr) wait = process.AwaitSafeStop();
        break;
      case ProcessEvents::Event::kTimeout:
        if (wait->IsOver()) return Stop(process);
        break;
      case ProcessEvents::Event::kStop:
        return Stop(process);
    }
  }
  if (IsRestartRequest(status)) Restart(command_line, argv, status);
  Fail(status);
  // Nothing that is in memory may be promised or stored any more: no orderly stop.
  std::_Exit(EXIT_FAILURE);
}

}  // namespace
}  // namespace garam

int main(int argc, char** argv) {
  const absl::StatusOr<garam::CommandLine> command_line = garam::ParseCommandLine(argc, argv);
  if (!command_line.ok()) {
    std::cerr << "garamd: " << command_line.status().message() << '\n';
    return EXIT_FAILURE;
  }
  switch (command_line->action) {
    case garam::CommandLine::Action::kShowHelp:
      std::cout << garam::CommandLineHelp() << garam::BrokerConfigHelp() << '\n';
      return EXIT_SUCCESS;
    case garam::CommandLine::Action::kShowKeys:
      std::cout << garam::ConfigPage();
      return EXIT_SUCCESS;
    case garam::CommandLine::Action::kShowMetrics:
      std::cout << garam::MetricsPage() << garam::MetricAliasesSection();
      return EXIT_SUCCESS;
    case garam::CommandLine::Action::kShowVersion:
      std::cout << "garamd " GARAM_VERSION "\n";
      return EXIT_SUCCESS;
    case garam::CommandLine::Action::kRun:
      break;
  }
  return garam::Run(*command_line, argv);
}

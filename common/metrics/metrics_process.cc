#include <sys/resource.h>
#include <unistd.h>

#include <charconv>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>

#include "common/metrics/metrics.h"

namespace garam {
namespace {

double Seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

double ResidentBytes() {
  std::ifstream file("/proc/self/statm");
  uint64_t size = 0;
  uint64_t resident = 0;
  file >> size >> resident;
  return static_cast<double>(resident) * static_cast<double>(sysconf(_SC_PAGESIZE));
}

double OpenFiles() {
  std::error_code error;
  double count = 0;
  for (auto entry = std::filesystem::directory_iterator("/proc/self/fd", error);
       !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    ++count;
  }
  return count > 0 ? count - 1 : 0;  // Without the one that reads the folder.
}

// Seconds since 1970; 0 when /proc does not tell.
double StartTime() {
  std::ifstream stat("/proc/stat");
  std::string word;
  double boot = 0;
  while (stat >> word && word != "btime") {
  }
  stat >> boot;
  std::ifstream self("/proc/self/stat");
  std::string line;
  std::getline(self, line);
  // The second field is the name in parentheses, and may hold blanks.
  const size_t after_name = line.rfind(')');
  if (after_name == std::string::npos) return 0;
  constexpr int kStartTimeAfterName = 20;
  std::istringstream fields(line.substr(after_name + 1));
  for (int i = 0; i < kStartTimeAfterName; ++i) fields >> word;
  uint64_t ticks = 0;
  std::from_chars(word.data(), word.data() + word.size(), ticks);
  return boot + static_cast<double>(ticks) / static_cast<double>(sysconf(_SC_CLK_TCK));
}

// Of the disks: bytes that had to be read, and that were written. 0 where /proc does not tell.
std::pair<uint64_t, uint64_t> DiskBytes() {
  std::ifstream file("/proc/self/io");
  std::string name;
  uint64_t value = 0;
  std::pair<uint64_t, uint64_t> bytes;
  while (file >> name >> value) {
    if (name == "read_bytes:") bytes.first = value;
    if (name == "write_bytes:") bytes.second = value;
  }
  return bytes;
}

using enum MetricKind;

const MetricFamily kCpuSeconds{
    kCounter,
    {"process_cpu_seconds_total", "seconds", "User and system CPU time of the process",
     "rate(process_cpu_seconds_total[1m])"}};
const MetricFamily kResidentBytes{
    kGauge,
    {"process_resident_memory_bytes", "bytes", "Resident memory of the process",
     "process_resident_memory_bytes"}};
const MetricFamily kOpenFiles{
    kGauge,
    {"process_open_fds", "files", "Open file descriptors", "process_open_fds / process_max_fds"}};
const MetricFamily kMaxFiles{
    kGauge,
    {"process_max_fds", "files", "Maximum number of open file descriptors", "process_max_fds"}};
const MetricFamily kStartSeconds{kGauge,
                                 {"process_start_time_seconds", "seconds",
                                  "Start time of the process, in seconds since the Unix epoch",
                                  "time() - process_start_time_seconds"}};
const MetricFamily kDiskReadBytes{kGauge,
                                  {"kafka_server_kafkaserver_linux_disk_read_bytes", "bytes",
                                   "Bytes that the process has read from disk",
                                   "rate(kafka_server_kafkaserver_linux_disk_read_bytes[1m])"}};
const MetricFamily kDiskWriteBytes{kGauge,
                                   {"kafka_server_kafkaserver_linux_disk_write_bytes", "bytes",
                                    "Bytes that the process has written to disk",
                                    "rate(kafka_server_kafkaserver_linux_disk_write_bytes[1m])"}};

}  // namespace

void CollectProcessMetrics(MetricSink& sink) {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  const auto [read_bytes, written_bytes] = DiskBytes();
  sink.Add(kCpuSeconds, Seconds(usage.ru_utime) + Seconds(usage.ru_stime));
  sink.Add(kResidentBytes, ResidentBytes());
  sink.Add(kOpenFiles, OpenFiles());
  sink.Add(kMaxFiles, files.rlim_cur);
  sink.Add(kStartSeconds, StartTime());
  sink.Add(kDiskReadBytes, read_bytes);
  sink.Add(kDiskWriteBytes, written_bytes);
}

}  // namespace garam

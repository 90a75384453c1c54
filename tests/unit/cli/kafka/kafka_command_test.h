// Runs Kafka's commands against a cluster in memory.
#pragma once

#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "cli/kafka/command_table.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::cli {

class KafkaCommandTest : public testing::Test {
 protected:
  using FakeNetwork = client::FakeNetwork;

  // Runs a command line, split at spaces. Returns the exit code.
  int Run(const std::string& line) {
    out_.str({});
    err_.str({});
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    Invocation invocation{words[0], {words.begin() + 1, words.end()}, in_, out_, err_, network_};
    return FindCommand(words[0])->run(invocation);
  }

  // Adds a topic with one partition, which broker 1 leads.
  void AddTopicOnFirstBroker(const std::string& name) {
    network_.topics.emplace_back().name = name;
    network_.topics.back().partitions.emplace_back().leader_id = 1;
  }

  FakeNetwork network_{2};
  std::istringstream in_;
  std::ostringstream out_;
  std::ostringstream err_;
};

}  // namespace garam::cli

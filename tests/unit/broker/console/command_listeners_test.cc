#include "broker/console/command_listeners.h"

#include <gtest/gtest.h>

namespace garam::console {
namespace {

TEST(CommandListenersTest, APublishedPortIsOnlyForTheHost) {
  BrokerConfig config;
  config.listeners = {{"HOST", {"", 19092}}, {"PLAINTEXT", {"", 9092}}};
  config.advertised_listeners = {{"HOST", {"127.0.0.1", 9093}}, {"PLAINTEXT", {"kafka2", 9092}}};
  EXPECT_EQ(ChooseCommandListeners(config).inside->name, "PLAINTEXT");
  EXPECT_EQ(ChooseCommandListeners(config).outside, config.advertised_listeners.data());
  config.listeners[0] = config.advertised_listeners[0];
  EXPECT_EQ(ChooseCommandListeners(config).inside->name, "HOST");
  EXPECT_EQ(ChooseCommandListeners(config).outside, nullptr);
}

TEST(CommandListenersTest, TheOnlyListenerIsChosen) {
  for (const char* const host : {"localhost", "kafka"}) {
    BrokerConfig config;
    config.listeners = {{"PLAINTEXT", {"", 9092}}};
    config.advertised_listeners = {{"PLAINTEXT", {host, 9092}}};
    EXPECT_EQ(ChooseCommandListeners(config).inside->address.host, host);
    EXPECT_EQ(ChooseCommandListeners(config).outside, nullptr);
  }
}

}  // namespace
}  // namespace garam::console

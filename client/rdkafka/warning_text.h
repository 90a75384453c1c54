// Rewrites librdkafka's connection errors as the warnings of Kafka's clients.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>

namespace garam::rdkafka {

// `error` is a rd_kafka_resp_err_t. The result is empty if no warning is needed, because librdkafka
// retries immediately or another warning covers the error.
std::string WarningText(int error, std::string_view reason);

}  // namespace garam::rdkafka

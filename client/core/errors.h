// Kafka protocol errors as a Status, with the code, exception name and text of Kafka's clients.
//
// Threads: any.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "proto/kafka/error_code.h"

namespace garam::client {

// If `message` is empty, uses the text that Kafka's clients have for the code. OK for kNone.
absl::Status KafkaError(kafka::ErrorCode code, std::string_view message = {});

// A failed TLS handshake. Kafka's protocol has no code for it, so it has kSaslAuthenticationFailed,
// with the exception name SslAuthenticationException.
absl::Status TlsError(std::string_view message);

// The error of Kafka's clients for a topic that the ACLs deny.
absl::Status TopicAuthorizationError(std::string_view topic);
// The error of Kafka's clients for a name that no topic can have.
absl::Status InvalidTopicError(std::string_view topic);

// Whether a certificate or a login was rejected, or the listener has another security protocol. The
// message of such an error includes the remedy.
bool IsAuthenticationError(const absl::Status& status);

// kNone for an ok status, kUnknownServerError for one that KafkaError did not make.
kafka::ErrorCode CodeOf(const absl::Status& status);

// The class that Kafka's clients throw, for example
// org.apache.kafka.common.errors.TopicExistsException. Empty unless KafkaError made the status.
std::string ExceptionName(const absl::Status& status);

}  // namespace garam::client

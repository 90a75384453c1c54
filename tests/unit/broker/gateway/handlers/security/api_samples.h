// Well-formed requests of every API, each with the error that a user without ACLs must get.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/gateway/response_errors.h"
#include "common/uuid.h"
#include "proto/kafka/api_key.h"
#include "proto/kafka/error_code.h"
#include "proto/kafka/frame.h"

namespace garam {

// The resources that a sample request names.
struct SampleNames {
  std::string_view topic;
  std::string_view group;
  std::string_view transactional_id;
  TopicId topic_id;
};

struct ApiSample {
  kafka::ApiKey key;
  int16_t min_version;
  int16_t max_version;
  kafka::ErrorCode denial;  // kNone: the response is filtered, or the API needs no right.
  // Returns the request's frame without its length.
  std::function<std::string(const SampleNames& names, int16_t version)> encode;
  // `frame` is a response, with its length.
  std::function<std::set<kafka::ErrorCode>(const std::string& frame, int16_t version)> errors_in;
};

std::vector<ApiSample> ApiSamples();

// ---- Writing samples
// -----------------------------------------------------------------------------

// The two template arguments of ApiSampleList::Add.
#define GARAM_MESSAGES(api) kafka::api##Request, kafka::api##Response

inline constexpr auto kTopicDenied = kafka::ErrorCode::kTopicAuthorizationFailed;
inline constexpr auto kGroupDenied = kafka::ErrorCode::kGroupAuthorizationFailed;
inline constexpr auto kIdDenied = kafka::ErrorCode::kTransactionalIdAuthorizationFailed;
inline constexpr auto kClusterDenied = kafka::ErrorCode::kClusterAuthorizationFailed;
inline constexpr auto kNoDenial = kafka::ErrorCode::kNone;

struct SampleInput : SampleNames {
  int16_t version;
};
inline constexpr auto kDefaultFields = [](auto&, const SampleInput&) {};

// Limits a sample to some of its API's versions.
struct SampleVersions {
  int16_t min = 0;
  int16_t max = INT16_MAX;
};

template <class Response>
std::set<kafka::ErrorCode> ErrorsOfResponse(const Response& response) {
  std::set<kafka::ErrorCode> errors;
  ForEachError(response, [&errors](kafka::ErrorCode error) { errors.insert(error); });
  return errors;
}

struct ApiSampleList {
  // `fill(message, input)` sets the request's fields.
  template <class Message, class Response, class Fill>
  void Add(kafka::ErrorCode denial, Fill fill, SampleVersions versions = {}) {
    const auto encode = [fill](const SampleNames& names, int16_t version) {
      Message message;
      fill(message, SampleInput{names, version});
      const auto pieces = kafka::EncodeRequest(message, version, 77, "test");
      std::string frame;
      for (const Bytes& piece : pieces.value()) frame += piece.view();
      return frame.substr(4);
    };
    const auto errors_in = [](const std::string& frame, int16_t version) {
      kafka::Reader reader(Bytes::Copy(std::string_view(frame).substr(4)));
      EXPECT_TRUE(kafka::DecodeResponseHeader(reader, Response::kApiKey, version).ok());
      return ErrorsOfResponse(Response::Decode(reader, version).value());
    };
    samples.push_back({Message::kApiKey, std::max(versions.min, Message::kMinVersion),
                       std::min(versions.max, Message::kMaxVersion), denial, encode, errors_in});
  }

  std::vector<ApiSample> samples;
};

void AddCoordinatorSamples(ApiSampleList& list);

}  // namespace garam

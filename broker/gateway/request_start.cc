#include "broker/gateway/request_start.h"

#include "absl/strings/str_cat.h"
#include "common/status.h"

namespace garam {

absl::StatusOr<RequestStart> ReadRequestStart(kafka::Reader& reader) {
  ASSIGN_OR_RETURN(const kafka::RequestHeader header, kafka::DecodeRequestHeader(reader));
  const ApiRow* const row = FindHandled(header.request_api_key);
  const kafka::ApiInfo* const api = kafka::FindApi(header.request_api_key);
  const int16_t version = header.request_api_version;
  const bool known_version =
      api != nullptr && version >= api->min_version && version <= api->max_version;
  if (row == nullptr || (!known_version && row->key != kafka::ApiKey::kApiVersions)) {
    return MakeError(Errc::kUnsupportedVersion,
                     absl::StrCat("unsupported request: API key ", header.request_api_key,
                                  ", version ", version));
  }
  return RequestStart{header, row};
}

void CallHandler(const ApiRow& row, const RequestPtr& request) {
  const bool charged = request->services().quotas.active(QuotaKind::kRequest);
  if (charged) request->StartClock();
  row.handler(request);
  if (charged) request->StopClock();
  if (!request->finished()) request->SetHandled(request->broker().clock().Mono());
}

}  // namespace garam

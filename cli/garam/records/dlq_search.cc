#include "cli/garam/records/dlq_search.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/garam/hints.h"
#include "client/dead_letters/identity.h"
#include "common/status.h"

namespace garam::cli {

absl::Status LetterSearch::AddFilters(const Options& options) {
  if (const auto text = options.Text("contains")) {
    ASSIGN_OR_RETURN(auto filter, browse::NewTextFilter(*text, browse::Syntax::kText,
                                                        /*is_case_sensitive=*/true));
    filters_.emplace_back(std::move(filter), browse::Parts{});
  }
  constexpr std::string_view kHint = "Use PATH=VALUE, as in --field 'items[0].qty=5'.";
  for (const std::string& pair : options.Texts("field")) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos) {
      return ErrorWithHint(fmt::format("invalid field condition '{}'", pair), kHint);
    }
    auto filter = browse::NewFieldFilter(pair.substr(0, equals), browse::Comparison::kEqual,
                                         pair.substr(equals + 1));
    if (!filter.ok()) return WithHint(filter.status(), kHint);
    filters_.emplace_back(*std::move(filter), browse::Parts{.key = false, .headers = false});
  }
  return absl::OkStatus();
}

bool LetterSearch::Matches(const dead_letters::Letter& letter) {
  if (filters_.empty()) return true;
  browse::Record record = letter.record;
  if (letter.failure.convention == dead_letters::Convention::kShareGroup) {
    absl::StatusOr<browse::Contents> original = originals_.ContentsToSend(letter);
    if (original.ok()) {
      record.contents = *std::move(original);
    } else if (dead_letters::IsSentFromOriginal(letter)) {
      ++unexamined_;
      return false;
    }
  }
  const schemas::DecodedRecord decoded =
      decoder_.Decode(ViewOfStored(arguments_.topic.name, record));
  browse::Match match = browse::Match::kYes;
  for (const auto& [filter, parts] : filters_) {
    match = std::min(match, filter->MatchRecord(record, parts, decoded.texts()));
  }
  if (match == browse::Match::kUnknown) ++unexamined_;
  if (match == browse::Match::kBinary && !decoded.has_failed()) ++binary_;
  return match == browse::Match::kYes;
}

}  // namespace garam::cli

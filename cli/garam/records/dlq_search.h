// The options --contains and --field of `garam dlq show`, which examine decoded keys and values.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "cli/garam/records/dlq.h"
#include "cli/garam/records/record_decoder.h"
#include "client/browse/filter.h"

namespace garam::cli {

class LetterSearch {
 public:
  // The arguments outlive the search.
  LetterSearch(const LetterArguments& arguments, RecordDecoder& decoder)
      : arguments_(arguments),
        decoder_(decoder),
        originals_(*arguments.client, arguments.topic, arguments.consent) {}

  absl::Status AddFilters(const Options& options);

  // Whether all filters match. A share group's letter is represented by its original.
  bool Matches(const dead_letters::Letter& letter);
  // The letters that may match, but whose contents were unavailable or too large.
  int64_t unexamined() const { return unexamined_; }
  // The letters in which --field met a binary value that names no schema.
  int64_t binary() const { return binary_; }

 private:
  const LetterArguments& arguments_;
  RecordDecoder& decoder_;
  dead_letters::Originals originals_;
  std::vector<std::pair<std::unique_ptr<browse::Filter>, browse::Parts>> filters_;
  int64_t unexamined_ = 0;
  int64_t binary_ = 0;
};

}  // namespace garam::cli

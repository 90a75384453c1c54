// For its lifetime, makes a stream escape all control characters except tab and line feed
// (common/escape.h). The kafka-* commands write to a terminal through it, because they print names
// and records in many places and emit no control sequences of their own.
//
// Threads:   the same as the stream. Each write must hold whole UTF-8 characters.
// Ownership: the stream must outlive this object.
#pragma once

#include <ostream>
#include <streambuf>
#include <string>

#include "common/escape.h"

namespace garam::cli {

class EscapedOutput final : public std::streambuf {
 public:
  explicit EscapedOutput(std::ostream& stream) : stream_(stream), target_(*stream.rdbuf(this)) {}
  ~EscapedOutput() override {
    const std::ios::iostate state = stream_.rdstate();
    stream_.rdbuf(&target_);  // This clears the state.
    stream_.setstate(state);
  }
  EscapedOutput(const EscapedOutput&) = delete;
  EscapedOutput& operator=(const EscapedOutput&) = delete;

 protected:
  std::streamsize xsputn(const char* text, std::streamsize size) override {
    const std::string escaped = EscapeControls({text, static_cast<size_t>(size)}, "\t\n");
    return target_.sputn(escaped.data(), std::ssize(escaped)) == std::ssize(escaped) ? size : 0;
  }
  int_type overflow(int_type character) override {
    if (character == traits_type::eof()) return traits_type::not_eof(character);
    const char byte = traits_type::to_char_type(character);
    return xsputn(&byte, 1) == 1 ? character : traits_type::eof();
  }
  int sync() override { return target_.pubsync(); }

 private:
  std::ostream& stream_;
  std::streambuf& target_;
};

}  // namespace garam::cli

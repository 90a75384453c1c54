// The encrypted bytes between OpenSSL and a non-blocking socket. One system call moves several
// records, and a connection holds memory only while bytes are waiting. Only security/tls/ includes
// this header.
//
// Threads:   one at a time.
// Ownership: the socket belongs to the caller. This object outlives the BIO that it makes.
#pragma once

#include <openssl/bio.h>

#include <cstddef>
#include <memory>
#include <string_view>

#include "absl/status/status.h"

namespace garam::tls {

inline absl::Status ClosedByPeer() { return absl::UnavailableError("closed by the peer"); }

class SocketBuffers {
 public:
  // The output has room for the records of this much plain text.
  static constexpr size_t kBatchBytes = 64 << 10;

  explicit SocketBuffers(int socket) : socket_(socket) {}
  SocketBuffers(const SocketBuffers&) = delete;
  SocketBuffers& operator=(const SocketBuffers&) = delete;

  // The BIO reports every lack of input as "try again"; input_status() tells the cases apart. Its
  // writes only append to the output.
  BIO* MakeBio();

  // Permits system calls until the socket is drained or about `bytes` have arrived.
  void AllowReceiving(size_t bytes) { allowance_ = bytes; }
  // Returns the waiting input. If there is none, it first tries to receive.
  std::string_view Input();
  bool has_input() const { return !input_.empty(); }
  bool has_received() const { return has_received_; }
  // Not ok once no more input can arrive.
  const absl::Status& input_status() const { return input_status_; }
  void EndInput(absl::Status reason);

  // Returns whether the output is empty afterwards.
  bool Flush();
  bool has_output() const { return !output_.empty(); }
  const absl::Status& output_status() const { return output_status_; }

 private:
  // A queue of bytes that borrows its memory while it is not empty.
  class Queue {
   public:
    bool empty() const { return begin_ == end_; }
    std::string_view bytes() const { return {block_.get() + begin_, end_ - begin_}; }
    size_t room() const;
    char* End();
    void Added(size_t bytes);
    void Remove(size_t bytes);

   private:
    std::unique_ptr<char[]> block_;
    size_t begin_ = 0;
    size_t end_ = 0;
  };

  static int ReadForBio(BIO* bio, char* into, size_t capacity, size_t* count);
  static int WriteForBio(BIO* bio, const char* bytes, size_t size, size_t* count);

  const int socket_;
  Queue input_;
  Queue output_;
  size_t allowance_ = 0;
  bool has_received_ = false;
  absl::Status input_status_;
  absl::Status output_status_;
};

}  // namespace garam::tls

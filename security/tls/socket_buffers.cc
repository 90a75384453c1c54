#include "security/tls/socket_buffers.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "security/tls/socket_error.h"

namespace garam::tls {
namespace {

// The extra space covers the records' overhead, even at the smallest size that a peer can request.
constexpr size_t kBlockBytes = SocketBuffers::kBatchBytes + (16 << 10);

// The connections of a thread pass one block around, so most calls allocate nothing.
thread_local std::unique_ptr<char[]> spare_block;

long ControlBio(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

}  // namespace

size_t SocketBuffers::Queue::room() const { return kBlockBytes - end_; }

char* SocketBuffers::Queue::End() {
  if (block_ == nullptr) block_ = std::move(spare_block);
  if (block_ == nullptr) block_ = std::make_unique_for_overwrite<char[]>(kBlockBytes);
  return block_.get() + end_;
}

void SocketBuffers::Queue::Added(size_t bytes) {
  end_ += bytes;
  Remove(0);
}

void SocketBuffers::Queue::Remove(size_t bytes) {
  begin_ += bytes;
  if (!empty() || block_ == nullptr) return;
  begin_ = end_ = 0;
  spare_block = std::move(block_);
}

BIO* SocketBuffers::MakeBio() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket buffers");
    BIO_meth_set_read_ex(made, ReadForBio);
    BIO_meth_set_write_ex(made, WriteForBio);
    BIO_meth_set_ctrl(made, ControlBio);
    return made;
  }();
  BIO* bio = BIO_new(method);
  if (bio == nullptr) return nullptr;
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  return bio;
}

std::string_view SocketBuffers::Input() {
  if (!input_.empty() || allowance_ == 0 || !input_status_.ok()) return input_.bytes();
  char* const into = input_.End();
  ssize_t received;
  do {
    received = ::recv(socket_, into, kBlockBytes, MSG_DONTWAIT);
  } while (received < 0 && errno == EINTR);
  if (received == 0) input_status_ = ClosedByPeer();
  if (received < 0 && errno != EAGAIN) input_status_ = SocketError(errno);
  const auto bytes = static_cast<size_t>(std::max<ssize_t>(received, 0));
  // After a short result the socket is drained, and another call would only fail.
  allowance_ = bytes < kBlockBytes ? 0 : allowance_ - std::min(allowance_, bytes);
  has_received_ = has_received_ || bytes > 0;
  input_.Added(bytes);
  return input_.bytes();
}

void SocketBuffers::EndInput(absl::Status reason) {
  input_status_ = std::move(reason);
  input_.Remove(input_.bytes().size());
}

bool SocketBuffers::Flush() {
  if (output_.empty() || !output_status_.ok()) return output_status_.ok();
  const std::string_view bytes = output_.bytes();
  ssize_t sent;
  do {
    sent = ::send(socket_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  } while (sent < 0 && errno == EINTR);
  if (sent < 0 && errno != EAGAIN) output_status_ = SocketError(errno);
  if (sent > 0) output_.Remove(static_cast<size_t>(sent));
  return output_.empty();
}

int SocketBuffers::ReadForBio(BIO* bio, char* into, size_t capacity, size_t* count) {
  auto& self = *static_cast<SocketBuffers*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  *count = self.Input().copy(into, capacity);
  self.input_.Remove(*count);
  if (*count > 0) return 1;
  BIO_set_retry_read(bio);
  return 0;
}

int SocketBuffers::WriteForBio(BIO* bio, const char* bytes, size_t size, size_t* count) {
  auto& self = *static_cast<SocketBuffers*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  *count = 0;
  if (size > self.output_.room()) return 0;
  std::memcpy(self.output_.End(), bytes, size);
  self.output_.Added(size);
  *count = size;
  return 1;
}

}  // namespace garam::tls

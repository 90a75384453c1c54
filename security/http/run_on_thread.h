// Bounds the wait for a call that cannot be interrupted, such as the lookup of a host, or a system
// call on a hung file system.
//
// Threads:   any.
// Ownership: the call can outlast the wait, so it must own everything that it uses.
// Errors:    those of the call and of `keep_waiting`; kUnavailable if no thread can be started.
#pragma once

#include <future>
#include <system_error>
#include <thread>
#include <type_traits>
#include <utility>

#include "absl/functional/function_ref.h"
#include "security/http/cancellation.h"

namespace garam::http_client {

// `call` returns a Status or a StatusOr. It runs on a new thread, which also destroys it. The wait
// ends early if `keep_waiting` returns an error.
template <class Call>
std::invoke_result_t<Call&> RunOnThread(Call call, absl::FunctionRef<absl::Status()> keep_waiting) {
  std::packaged_task<std::invoke_result_t<Call&>()> task([kept = std::move(call)]() mutable {
    Call taken = std::move(kept);
    return taken();
  });
  auto result = task.get_future();
  std::thread thread;
  try {
    thread = std::thread(std::move(task));
  } catch (const std::system_error& error) {
    return absl::UnavailableError(error.code().message());
  }
  while (result.wait_for(Cancellation::kCheckInterval) != std::future_status::ready) {
    if (absl::Status status = keep_waiting(); !status.ok()) {
      thread.detach();
      return status;
    }
  }
  thread.join();
  return result.get();
}

}  // namespace garam::http_client

// Only the TSan broker contains this file. To match a suppression of tsan.supp for the first time,
// TSan loads the debug information of all libraries, and other threads that report a race wait. On
// busy cores, that could take longer than the deadline of a request. The broker therefore has TSan
// load it before `main`.
#include <sanitizer/common_interface_defs.h>

#include <array>

namespace {

[[gnu::constructor]] void LoadDebugInformation() {
  std::array<char, 256> function{};
  __sanitizer_symbolize_pc(__builtin_return_address(0), "%f", function.data(), function.size());
}

}  // namespace

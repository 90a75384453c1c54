#include "common/text/ip_address.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace garam {

std::string JavaTextOfIpv6(std::span<const uint8_t, 16> address) {
  constexpr std::array<uint8_t, 12> kMappedPrefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  if (std::ranges::equal(address.first<12>(), kMappedPrefix)) {
    return fmt::format("{}", fmt::join(address.last<4>(), "."));
  }
  std::array<int, 8> groups{};
  for (size_t i = 0; i < groups.size(); ++i) groups[i] = address[2 * i] << 8 | address[2 * i + 1];
  return fmt::format("{:x}", fmt::join(groups, ":"));
}

}  // namespace garam

#include "client/backup/tiered/segment_chain.h"

#include <algorithm>
#include <utility>

namespace garam::backup {

SegmentChain ChainSegments(std::vector<storage::RemoteSegment> listed, Offset start) {
  using storage::RemoteSegment;
  std::ranges::sort(listed, {}, &RemoteSegment::base);
  SegmentChain chain;
  std::vector<RemoteSegment> having;  // The segments that have the offset `next`.
  auto later = listed.begin();
  for (Offset next = start;;) {
    for (; later != listed.end() && later->base <= next; ++later) having.push_back(*later);
    std::erase_if(having, [next](const RemoteSegment& each) { return each.end <= next; });
    if (!having.empty()) {
      chain.segments.push_back(std::ranges::max(
          having, {}, [](const RemoteSegment& each) { return std::pair(each.epoch, each); }));
      next = chain.segments.back().end;
    } else if (later != listed.end()) {
      chain.missing.push_back({next.value(), later->base.value()});
      next = later->base;
    } else {
      return chain;
    }
  }
}

}  // namespace garam::backup

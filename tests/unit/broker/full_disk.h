// A disk that is full of segments. It has space for other files, as a real disk has a reserve.
#pragma once

#include <cerrno>
#include <memory>
#include <string>

#include "storage/testing/fake_file_system.h"

namespace garam::storage {

inline FakeFileSystem::FaultPlan NoSpaceUntilASegmentIsDeleted() {
  using Call = FakeFileSystem::Call;
  return [is_full = std::make_shared<bool>(true)](Call call, const std::string& path) {
    if (!path.contains("/t-0.")) return 0;
    if (call == Call::kRemove && path.ends_with(".log")) *is_full = false;
    const bool is_segment = path.ends_with(".log") || path.ends_with(".incoming");
    return *is_full && is_segment && call == Call::kWrite ? ENOSPC : 0;
  };
}

}  // namespace garam::storage

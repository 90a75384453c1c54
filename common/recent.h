// Remembers an earlier value of a running total, for gauges that cover about the last minute.
//
// Threads: one at a time.
#pragma once

#include <utility>

#include "common/clock.h"

namespace garam {

template <class Total>
class Recent {
 public:
  struct Point {
    MonoTime at;
    Total total;
  };

  explicit Recent(Point start) : older_(start), newer_(std::move(start)) {}

  // The point to compare `now` with. It is one to two minutes old if this is called at least once a
  // minute.
  const Point& Before(const Point& now) {
    if (now.at - newer_.at >= std::chrono::minutes(1)) older_ = std::exchange(newer_, now);
    return older_;
  }

 private:
  Point older_;
  Point newer_;
};

}  // namespace garam

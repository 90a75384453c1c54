// The compression level that a topic uses for a codec.
//
// Threads: any. Pure.
#pragma once

#include "broker/config/topic_config.h"
#include "common/records/compression.h"

namespace garam {

inline Packing PackingOf(Compression codec, const TopicConfig& topic) {
  switch (codec) {
    case Compression::kGzip:
      return {codec, topic.gzip_level};
    case Compression::kLz4:
      return {codec, topic.lz4_level};
    case Compression::kZstd:
      return {codec, topic.zstd_level};
    case Compression::kNone:
    case Compression::kSnappy:
      break;
  }
  return {codec, 0};
}

}  // namespace garam

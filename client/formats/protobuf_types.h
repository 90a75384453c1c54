// Links the files of a Protobuf schema into libprotobuf's descriptors.
//
// Threads: any; the result is immutable.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "client/formats/schema.h"
#include "common/status.h"

namespace garam::formats {

// Whether message indexes count the entry types of map fields (docs/design/schemas.md).
enum class MapEntries { kCounted, kUsuallyCounted, kUsuallySkipped };

struct ProtobufTypes {
  google::protobuf::DescriptorPool pool;
  // Each file follows its imports. The last is the schema's own.
  std::vector<const google::protobuf::FileDescriptor*> files;
  size_t memory_bytes = 0;
  MapEntries map_entries = MapEntries::kUsuallyCounted;
};
using ProtobufTypesPtr = std::shared_ptr<const ProtobufTypes>;

absl::StatusOr<ProtobufTypesPtr> LinkProtoFiles(std::string_view text,
                                                std::span<const Reference> references,
                                                SchemaOrigin origin);
absl::StatusOr<ProtobufTypesPtr> LinkDescriptorSet(std::string_view bytes);

}  // namespace garam::formats

#pragma once

#include <string>

#include "broker/schemas/formats/protobuf/file.h"

namespace millrace::schemas {

struct ProtoStyle {
  bool normalizes = false;
  bool is_identity = false;  // also leaves out the positions of oneofs and maps, which clients print differently
};

// Prints a .proto file. Unlike the library's DebugString(), it keeps nested messages in their places among the entry
// types of maps, because records name their message by its index.
std::string print_proto(const pb::FileDescriptor& file, ProtoStyle style);

}  // namespace millrace::schemas

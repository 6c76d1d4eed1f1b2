#pragma once

#include <string>
#include <vector>

#include <google/protobuf/dynamic_message.h>

#include "broker/schemas/formats/protobuf/file.h"

namespace millrace::schemas {

// Prints options in one form, however a text or a descriptor has ordered and divided them. Not thread-safe.
class ProtoOptionPrinter {
 public:
  explicit ProtoOptionPrinter(const pb::DescriptorPool& pool) : pool_(pool) {}

  // Returns "NAME = VALUE" for each option that the pool declares. Names can make that a thousand times as long as
  // the encoded options, so very large ones are returned in hexadecimal.
  std::vector<std::string> assignments(const pb::Message& options);

 private:
  const pb::DescriptorPool& pool_;
  pb::DynamicMessageFactory factory_;
  size_t printed_bytes_ = 0;
};

// Removes the options that still have to be looked up from a part of a descriptor, and returns their bytes. Without
// `all`, only custom options go.
std::string take_unresolved_options(pb::Message& part, bool all);

}  // namespace millrace::schemas

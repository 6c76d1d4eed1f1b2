#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <google/protobuf/descriptor.pb.h>

#include "broker/schemas/formats/common/input.h"
#include "broker/schemas/formats/protobuf/file.h"

// The Protobuf library trusts its input. These checks refuse what would overflow its stack, or cost it quadratic time
// or memory.
namespace millrace::schemas {

// Gets the tokens of one text before the parser does.
class ProtoTextLimits {
 public:
  Status add(std::string_view token);

 private:
  struct Block {
    char closing = 0;
    bool is_value = false;  // of an option
    size_t options = 0;
  };

  Status open(char closing, bool begins_value);
  Status count_range_copies(std::string_view token);

  std::vector<Block> blocks_{Block{}};
  char previous_ = 0;
  size_t dots_ = 0;    // of the current name
  size_t values_ = 0;  // in the current option
  size_t commas_ = 0;  // in the current statement
  size_t copied_bytes_ = 0;
};

// Gets each file of a schema before the pool does.
class ProtoFileLimits {
 public:
  Status add(const pb::FileDescriptorProto& file, size_t text_bytes);
  size_t name_bytes() const { return names_.spent(); }

 private:
  using Ranges = std::vector<std::pair<int64_t, int64_t>>;  // without their ends

  Status add(const pb::DescriptorProto& message, size_t scope_bytes);
  Status add(const pb::EnumDescriptorProto& type, size_t scope_bytes);
  Status add(const pb::FieldDescriptorProto& field, size_t scope_bytes);
  Status add_name(const std::string& name, size_t scope_bytes);
  Status add_ranges(const std::string& owner, Ranges& ranges);

  NameBudget names_;
  size_t ranges_ = 0;
  size_t messages_ = 0;
  size_t most_fields_ = 0;
  bool has_structured_options_ = false;
};

}  // namespace millrace::schemas

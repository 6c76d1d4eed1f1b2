#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "broker/schemas/formats/avro/types.h"

namespace millrace::schemas {

struct AvroGraph {
  const AvroType* root = nullptr;
  std::vector<std::unique_ptr<AvroType>> types;  // without the simplest ones, which all schemas share
  size_t own_name_bytes = 0;                     // of full names and aliases, without those of referenced types
  bool has_forward_references = false;
};

// Follows Apache Avro 1.12 for Java, which lets a schema use a name before it defines it.
Result<AvroGraph> parse_avro_graph(std::string_view text, const std::vector<Source>& references, Strictness strictness);

// Checks that the defaults of the schema's own fields fit their types.
Status check_avro_defaults(const AvroGraph& graph);

}  // namespace millrace::schemas

#pragma once

#include <memory>
#include <vector>

#include "broker/schemas/formats/common/json_node.h"
#include "broker/schemas/formats/json/json_types.h"

namespace millrace::schemas {

struct JsonGraph {
  const JsonType* root = nullptr;
  std::vector<std::unique_ptr<JsonType>> types;
};

// Reads the parts of a JSON Schema that its root can reach. It knows the keywords of drafts 4 to 2020-12 in any draft.
Result<JsonGraph> parse_json_graph(const JsonNode& document, const std::vector<Source>& references,
                                   Strictness strictness);

}  // namespace millrace::schemas

#pragma once

#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/schemas/formats/common/json_node.h"

namespace millrace::schemas {

// Finds the target of a `$ref` among the documents that it was given. It never fetches anything.
class JsonResolver {
 public:
  // A document, or a part of it with an `$id` of its own.
  struct Scope {
    std::string uri;
    const JsonNode* root = nullptr;
    std::string_view document{};  // the name of the reference, or ""
    bool is_draft_4 = false;
    bool is_before_2019 = false;  // `$schema` says so
  };
  struct Target {
    const JsonNode* node = nullptr;
    const Scope* scope = nullptr;
  };

  // Both arguments must outlive the resolver.
  Result<Target> add(std::string_view name, const JsonNode& document);
  // `node` is a part of a schema in `outer`.
  Target enter(const JsonNode& node, const Scope& outer) const;
  std::optional<Target> resolve(std::string_view reference, const Scope& scope);

  // The JSON pointer to a target, for errors. It takes linear time.
  static std::string place_of(const Target& target);

 private:
  Status index(const JsonNode& node, const Scope* scope);
  const JsonNode* child_of(const JsonNode& node, const std::string& name);

  std::list<Scope> scopes_;
  std::map<std::string, const Scope*> by_uri_;
  std::map<const JsonNode*, const Scope*> by_root_;
  std::map<std::pair<const Scope*, std::string_view>, const JsonNode*> anchors_;
  std::map<const JsonNode*, std::vector<const JsonNode*>> sorted_members_;
};

}  // namespace millrace::schemas

#include "broker/schemas/formats/json/resolver.h"

#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/schemas/formats/common/input.h"

namespace millrace::schemas {
namespace {

// RFC 3986, section 5.2, for URIs without fragments. The base may be relative itself.
std::string resolved_uri(std::string_view base, std::string_view relative) {
  if (relative.find(':') < relative.find('/')) return std::string(relative);
  const size_t slashes = base.find("://");
  const std::string_view origin = base.substr(0, slashes == std::string_view::npos ? 0 : base.find('/', slashes + 3));
  const std::string_view of_base = base.substr(origin.size());
  std::string path(relative);
  if (!path.starts_with('/'))
    path.insert(0, !origin.empty() && of_base.empty() ? "/" : of_base.substr(0, of_base.rfind('/') + 1));
  std::vector<std::string_view> segments;
  for (const std::string_view segment : split(path, '/')) {
    if (segment == ".." && !segments.empty() && !segments.back().empty() && segments.back() != "..") {
      segments.pop_back();
    } else if (segment != ".") {
      segments.push_back(segment);
    }
  }
  return std::string(origin) + join(segments, "/");
}

// Undoes the escapes of URIs and of JSON pointers.
std::string pointer_token(std::string_view text) {
  std::string token;
  while (!text.empty()) {
    size_t taken = 1;
    if (text.starts_with("~0") || text.starts_with("~1")) {
      token += text[taken++] == '0' ? '~' : '/';
    } else if (const auto byte = text[0] == '%' && text.size() > 2 ? from_hex(text.substr(1, 2)) : std::nullopt) {
      token += *byte;
      taken = 3;
    } else {
      token += text[0];
    }
    text.remove_prefix(taken);
  }
  return token;
}

bool find_pointer(const JsonNode& from, const JsonNode* wanted, std::string& pointer) {
  for (size_t i = 0; i < from.items.size(); ++i) {
    if (!find_pointer(from.items[i], wanted, pointer)) continue;
    pointer.insert(0, "/" + (from.is_object() ? from.items[i].key : std::to_string(i)));
    return true;
  }
  return &from == wanted;
}

}  // namespace

Result<JsonResolver::Target> JsonResolver::add(std::string_view name, const JsonNode& document) {
  const std::string* const draft = document.find_string("$schema");
  const auto draft_has = [&](std::string_view part) {
    return draft != nullptr && draft->find(part) != std::string::npos;
  };
  const std::string uri = resolved_uri("", name.substr(0, name.find('#')));
  scopes_.push_back({uri.substr(0, kFullNameBytesMax), &document, name, draft_has("/draft-04"), draft_has("/draft-0")});
  const Scope& outer = scopes_.back();
  TRY(index(document, &outer));
  const Target root = enter(document, outer);
  by_uri_[uri] = root.scope;
  return root;
}

Status JsonResolver::index(const JsonNode& node, const Scope* scope) {
  if (const std::string* const id = node.find_string(scope->is_draft_4 ? "id" : "$id")) {
    const std::string_view address = std::string_view(*id).substr(0, id->find('#'));
    if (!address.empty()) {
      Scope& inner = scopes_.emplace_back(*scope);
      inner.uri = resolved_uri(scope->uri, address);
      inner.root = &node;
      if (inner.uri.size() > kFullNameBytesMax)
        return invalid_schema("the $id " + in_quotes(inner.uri) + " has more than " +
                              std::to_string(kFullNameBytesMax) + " bytes");
      by_root_[&node] = scope = &inner;
      by_uri_.try_emplace(inner.uri, scope);
    }
    if (address.size() < id->size()) anchors_[{scope, std::string_view(*id).substr(address.size() + 1)}] = &node;
  }
  for (const JsonNode& item : node.items) {
    const std::string_view key = item.key;
    if (key == "$anchor" || key == "$dynamicAnchor") anchors_[{scope, item.text}] = &node;
    if (item.items.empty() || key == "enum" || key == "const" || key == "default" || key == "examples") continue;
    if (key == "properties" || key == "definitions" || key == "$defs") {
      for (const JsonNode& member : item.items) TRY(index(member, scope));
    } else {
      TRY(index(item, scope));
    }
  }
  return ok();
}

JsonResolver::Target JsonResolver::enter(const JsonNode& node, const Scope& outer) const {
  const auto found = by_root_.find(&node);
  return {&node, found != by_root_.end() ? found->second : &outer};
}

const JsonNode* JsonResolver::child_of(const JsonNode& node, const std::string& name) {
  if (!node.is_object()) {
    const std::optional<size_t> position = parse_number<size_t>(name);
    return position && *position < node.items.size() ? &node.items[*position] : nullptr;
  }
  std::vector<const JsonNode*>& members = sorted_members_[&node];
  if (members.empty()) members = ordered_members(node.items, /*sorts_keys=*/true);
  const auto found =
      std::partition_point(members.begin(), members.end(), [&](const JsonNode* member) { return member->key < name; });
  return found != members.end() && (*found)->key == name ? *found : nullptr;
}

std::optional<JsonResolver::Target> JsonResolver::resolve(std::string_view reference, const Scope& scope) {
  const std::string_view address = reference.substr(0, reference.find('#'));
  const std::string_view fragment = reference.substr(std::min(address.size() + 1, reference.size()));
  Target target{scope.root, &scope};
  if (!address.empty()) {
    // The name of a reference is usually the `$ref` as it is written, whatever the base is.
    auto found = by_uri_.find(resolved_uri(scope.uri, address));
    if (found == by_uri_.end()) found = by_uri_.find(resolved_uri("", address));
    if (found == by_uri_.end()) return std::nullopt;
    target = {found->second->root, found->second};
  }
  if (fragment.empty()) return target;
  if (fragment[0] != '/') {
    const auto found = anchors_.find({target.scope, fragment});
    if (found == anchors_.end()) return std::nullopt;
    return Target{found->second, target.scope};
  }
  for (const std::string_view token : split(fragment.substr(1), '/')) {
    const JsonNode* const child = child_of(*target.node, pointer_token(token));
    if (child == nullptr) return std::nullopt;
    target = enter(*child, *target.scope);
  }
  return target;
}

std::string JsonResolver::place_of(const Target& target) {
  std::string pointer;
  find_pointer(*target.scope->root, target.node, pointer);
  return excerpt(target.scope->uri) + "#" + excerpt(pointer, kFullNameBytesMax);
}

}  // namespace millrace::schemas

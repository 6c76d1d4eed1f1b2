#include "cli/convert/field_rules.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "cli/convert/parts.h"

namespace millrace::convert {

namespace {

Json::json_pointer pointer_of(std::string_view path) {
  std::string text = path.empty() ? "" : "/" + std::string(path);
  std::replace(text.begin(), text.end(), '.', '/');
  return Json::json_pointer(text);
}

class Walk {
 public:
  Walk(std::span<const Rule> rules, std::string_view at, Json& into, Notes& notes)
      : rules_(rules), at_(at), into_(into), notes_(notes) {}

  void visit(const Json& value, const std::string& path) {
    if (value.is_null()) return;
    const auto rule = std::find_if(rules_.begin(), rules_.end(), [&](const Rule& one) { return one.from == path; });
    if (rule != rules_.end()) return obey(*rule, value);
    const std::string inside = path.empty() ? "" : path + ".";
    const bool has_rules =
        std::any_of(rules_.begin(), rules_.end(), [&](const Rule& one) { return one.from.starts_with(inside); });
    if (!has_rules || !value.is_object()) {
      return notes_.lost(full(path), "millrace convert does not know this field and left it out");
    }
    for (const auto& [name, member] : value.items()) visit(member, inside + name);
  }

 private:
  std::string full(std::string_view path) const {
    return std::string(at_) + (at_.empty() || path.empty() ? "" : ".") + std::string(path);
  }

  void obey(const Rule& rule, const Json& value) {
    switch (rule.fate) {
      case Fate::carried:
        return set_at(into_, rule.text, value);
      case Fate::marks: {
        Json marks = marks_of_users(value);
        if (!marks.empty()) set_at(into_, rule.text, std::move(marks));
        return;
      }
      case Fate::selectors:
        if (value.dump().find(kStrimzi) == std::string::npos) return set_at(into_, rule.text, value);
        return notes_.lost(full(rule.from),
                           "it selects pods by labels of Strimzi. Brokers of Millrace have the label "
                           "millrace.dev/cluster, and are spread over nodes and racks without it. Connect workers have "
                           "the label millrace.dev/connect");
      case Fate::lost:
        return notes_.lost(full(rule.from), rule.text);
      case Fate::unneeded:
        return notes_.unneeded(full(rule.from));
      case Fate::elsewhere:
        return;
    }
  }

  const std::span<const Rule> rules_;
  const std::string_view at_;
  Json& into_;
  Notes& notes_;
};

}  // namespace

void apply_rules(std::span<const Rule> rules, const Json& from, std::string_view at, Json& into, Notes& notes) {
  Walk(rules, at, into, notes).visit(from, "");
}

const Json& value_at(const Json& json, std::string_view path) {
  static const Json none;
  const Json::json_pointer pointer = pointer_of(path);
  return json.contains(pointer) ? json.at(pointer) : none;
}

std::string string_at(const Json& json, std::string_view path) {
  const Json& value = value_at(json, path);
  return value.is_string() ? text_of(value) : "";
}

void set_at(Json& json, std::string_view path, Json value) { json[pointer_of(path)] = std::move(value); }

void erase_at(Json& json, std::string_view path) {
  const Json::json_pointer pointer = pointer_of(path);
  if (json.contains(pointer)) json[pointer.parent_pointer()].erase(pointer.back());
}

std::string text_of(const Json& value) { return value.is_string() ? value.get<std::string>() : value.dump(); }

}  // namespace millrace::convert

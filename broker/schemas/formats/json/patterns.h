#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

namespace re2 {
class RE2;
}

namespace millrace::schemas {

// Matches the names of properties with the keys of `patternProperties`, in linear time. Not thread-safe.
class PropertyPatterns {
 public:
  enum class Match : uint8_t {
    no,
    yes,
    unknown,  // The pattern needs backtracking, or it or the name is too large.
  };

  PropertyPatterns();
  ~PropertyPatterns();

  // `pattern` must outlive this object. Adds its work to `steps`.
  Match match(std::string_view pattern, std::string_view name, size_t& steps);

  // Whether their literal prefixes show that no name matches both.
  static bool are_disjoint(std::string_view first, std::string_view second);

 private:
  std::map<std::string_view, std::unique_ptr<re2::RE2>> compiled_;
};

}  // namespace millrace::schemas

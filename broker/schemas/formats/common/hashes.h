#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "broker/schemas/formats/common/json_scanner.h"

// The building blocks of sketches. The hashes may differ between builds, so they must not be stored.
namespace millrace::schemas {

inline uint64_t hash_of(std::string_view text) { return std::hash<std::string_view>{}(text); }

inline uint64_t mixed(uint64_t first, uint64_t second) {
  constexpr uint64_t kOdd = 0x9e3779b97f4a7c15;
  const uint64_t sum = (first + 1) * kOdd + second;
  const uint64_t product = (sum ^ (sum >> 32)) * kOdd;
  return product ^ (product >> 29);
}

// Hashes JSON values while it scans them. The order of keys and the spelling of numbers do not count, and a string
// that holds a number counts as that number, because Avro reads the default of a float that way.
class JsonHasher {
 public:
  explicit JsonHasher(std::string_view text) : in_(text) {}

  // Consumes the next value.
  uint64_t value();

 protected:
  JsonScanner& in() { return in_; }

  // end_object() returns the hash of the members since begin_object(), or 0 if there are none. add_member() consumes
  // the value.
  size_t begin_object() const { return members_.size(); }
  void add_member(std::string_view key);
  uint64_t end_object(size_t begin);

 private:
  struct Member {
    uint64_t key;
    uint64_t value;
    size_t position;
  };

  JsonScanner in_;
  std::vector<Member> members_;  // of all open objects
};

}  // namespace millrace::schemas

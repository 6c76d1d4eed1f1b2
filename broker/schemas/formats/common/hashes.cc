#include "broker/schemas/formats/common/hashes.h"

#include <algorithm>
#include <bit>

#include "broker/schemas/formats/common/json_node.h"

namespace millrace::schemas {

uint64_t JsonHasher::value() {
  const char first = in_.peek();
  if (first == '{') {
    const size_t begin = begin_object();
    for (bool more = in_.enter('}'); more; more = in_.next('}')) add_member(in_.key());
    return end_object(begin);
  }
  if (first == '[') {
    uint64_t hash = 1;
    for (bool more = in_.enter(']'); more; more = in_.next(']')) hash = mixed(hash, value());
    return hash;
  }
  const std::string_view text = first == '"' ? in_.string() : in_.literal();
  const std::optional<double> number = !text.empty() && text[0] <= '9' ? finite_double(text) : std::nullopt;
  return number ? mixed(2, *number == 0 ? 0 : std::bit_cast<uint64_t>(*number)) : hash_of(text);
}

void JsonHasher::add_member(std::string_view key) {
  const uint64_t of_key = hash_of(key);
  const uint64_t of_value = value();
  members_.push_back({of_key, of_value, members_.size()});
}

uint64_t JsonHasher::end_object(size_t begin) {
  if (begin == members_.size()) return 0;
  std::sort(members_.data() + begin, members_.data() + members_.size(),
            [](const Member& a, const Member& b) { return a.key != b.key ? a.key < b.key : a.position > b.position; });
  uint64_t sum = 0;
  for (size_t i = begin; i < members_.size(); ++i) {
    // Only the last value of a repeated key counts.
    if (i == begin || members_[i].key != members_[i - 1].key) sum += mixed(members_[i].key, members_[i].value);
  }
  members_.resize(begin);
  return sum;
}

}  // namespace millrace::schemas

#include "broker/schemas/formats/json/matching.h"

#include <cstdint>
#include <utility>

namespace millrace::schemas {

void remove_matching(Branches& left, Branches& right, const std::function<bool(const JsonType&, const JsonType&)>& fit,
                     const std::function<bool(size_t)>& may_go_on) {
  constexpr size_t kFree = SIZE_MAX;
  std::vector<size_t> of_left(left.size(), kFree), of_right(right.size(), kFree);
  std::vector<size_t> reached_from(right.size()), reached_in(right.size(), kFree), queue;
  size_t offset = 0;  // Branches mostly keep their order, so a search begins after the last match.

  // Searches breadth first for an augmenting path, and returns its end.
  const auto search = [&](size_t start) {
    queue.assign(1, start);
    for (size_t next = 0; next < queue.size(); ++next) {
      for (size_t i = 0; i < right.size() && may_go_on(1); ++i) {
        const size_t candidate = (offset + i) % right.size();
        if (reached_in[candidate] == start || !fit(*left[queue[next]], *right[candidate])) continue;
        reached_in[candidate] = start;
        reached_from[candidate] = queue[next];
        if (of_right[candidate] == kFree) return candidate;
        queue.push_back(of_right[candidate]);
      }
    }
    return kFree;
  };

  for (size_t start = 0; start < left.size(); ++start) {
    for (size_t end = search(start); end != kFree; end = std::exchange(of_left[reached_from[end]], end)) {
      of_right[end] = reached_from[end];
      offset = end + 1;
    }
  }
  for (size_t i = 0; i < left.size(); ++i) {
    if (of_left[i] != kFree) left[i] = right[of_left[i]] = nullptr;
  }
  std::erase(left, nullptr);
  std::erase(right, nullptr);
}

}  // namespace millrace::schemas

#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string_view>
#include <vector>

namespace millrace::security {

// A Bloom filter of names that finds, in one pass over a text, its prefixes that may be among them.
class PrefixFilter {
 public:
  static constexpr size_t kNamesPerWord = 2;  // lets fewer than 1 in 100 other prefixes pass

  explicit PrefixFilter(size_t names = 0) : words_(std::bit_ceil(names / kNamesPerWord + 1)) {}

  void add(std::string_view name) {
    uint64_t hash = kSeed;
    for (const char each : name) hash = extended(hash, each);
    words_[word_of(hash)] |= bits_of(hash);
    longest_ = std::max(longest_, name.size());
  }

  // Calls `visit` with each prefix of `text` that was added, and rarely with another one.
  void for_candidates(std::string_view text, const auto& visit) const {
    uint64_t hash = kSeed;
    for (size_t length = 0;; hash = extended(hash, text[length++])) {
      const uint64_t bits = bits_of(hash);
      if ((words_[word_of(hash)] & bits) == bits) visit(text.substr(0, length));
      if (length == std::min(text.size(), longest_)) return;
    }
  }

 private:
  static constexpr uint64_t kSeed = 0x9e37'79b9'7f4a'7c15;

  // The high bits of a product depend on all bytes.
  static uint64_t extended(uint64_t hash, char byte) {
    return (std::rotl(hash, 23) ^ static_cast<unsigned char>(byte)) * kSeed;
  }
  size_t word_of(uint64_t hash) const { return (hash >> 32) & (words_.size() - 1); }
  static uint64_t bits_of(uint64_t hash) { return uint64_t{1} << (hash >> 58) | uint64_t{1} << (hash >> 52 & 63); }

  std::vector<uint64_t> words_;
  size_t longest_ = 0;
};

}  // namespace millrace::security

#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>

namespace millrace::protocol {

class Reader;
class Writer;

// An array of int8 that needs no allocation while it is short. A share consumer's request can have hundreds of arrays
// with one element each.
class Int8Array {
 public:
  Int8Array() = default;
  Int8Array(std::initializer_list<int8_t> values) : values_(values.begin(), values.end()) {}

  size_t size() const { return values_.size(); }
  int8_t operator[](size_t index) const { return static_cast<int8_t>(values_[index]); }
  size_t count(int8_t value) const;
  void push_back(int8_t value) { values_.push_back(static_cast<char>(value)); }
  friend bool operator==(const Int8Array&, const Int8Array&) = default;

  friend void read_array(Reader& reader, bool compact, Int8Array& out);
  friend void write_array(Writer& writer, bool compact, const Int8Array& array);

 private:
  std::string values_;
};

}  // namespace millrace::protocol

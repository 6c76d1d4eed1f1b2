#include "broker/protocol/int8_array.h"

#include <algorithm>

#include "broker/protocol/reader.h"
#include "broker/protocol/writer.h"

namespace millrace::protocol {

size_t Int8Array::count(int8_t value) const {
  return static_cast<size_t>(std::count(values_.begin(), values_.end(), static_cast<char>(value)));
}

void read_array(Reader& reader, bool compact, Int8Array& out) {
  const auto count = static_cast<size_t>(reader.array_count(compact, false, sizeof(int8_t)));
  out.values_.clear();
  if (count > out.values_.capacity()) out.values_.reserve(count);
  for (size_t i = 0; i < count; ++i) out.push_back(reader.int8());
}

void write_array(Writer& writer, bool compact, const Int8Array& array) {
  writer.array_count(array.size(), compact);
  writer.raw(as_bytes(array.values_));
}

}  // namespace millrace::protocol

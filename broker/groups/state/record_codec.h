#pragma once

#include <cstdint>

#include "broker/base/result.h"
#include "broker/protocol/reader.h"
#include "broker/protocol/writer.h"

namespace millrace::coordinator {

// Keys and values of __consumer_offsets are messages after an int16: the type of a key, or the version of a value.

template <class Message>
Bytes prefixed(int16_t prefix, const Message& message, int16_t version) {
  protocol::Writer writer;
  writer.int16(prefix);
  message.encode(writer, version);
  return writer.take_bytes();
}

// Reads an int16 version and then the whole message.
template <class Message>
Result<Message> read_value(const Bytes& bytes, const char* what) {
  protocol::Reader prefix(bytes);
  const int16_t version = prefix.int16();
  if (!prefix.ok()) return Error{Errc::malformed, what};
  if (version < Message::kMinVersion || version > Message::kMaxVersion) return Error{Errc::unsupported_version, what};
  return Message::decode(bytes.slice(sizeof(int16_t), bytes.size() - sizeof(int16_t)), version);
}

}  // namespace millrace::coordinator

#include "operator/kube/http/port_frames.h"

#include <algorithm>

#include <openssl/sha.h>

#include "broker/base/ensure.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"

namespace millrace::kube::http {

namespace {

constexpr uint8_t kFinalBit = 0x80, kMaskBit = 0x80;
constexpr uint8_t kSizeIn16Bits = 126, kSizeIn64Bits = 127;

}  // namespace

std::string web_socket_accept(const std::string& key) {
  const std::string text = key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::string hash(SHA_DIGEST_LENGTH, '\0');
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), reinterpret_cast<unsigned char*>(hash.data()));
  return tls::to_base64(hash);
}

std::string client_frame(Opcode opcode, std::string_view payload) {
  constexpr size_t kMaskBytes = 4;
  const size_t size = payload.size();
  ENSURE(size <= UINT16_MAX);
  std::string frame{static_cast<char>(kFinalBit | static_cast<uint8_t>(opcode)),
                    static_cast<char>(kMaskBit | std::min<size_t>(size, kSizeIn16Bits))};
  if (size >= kSizeIn16Bits) frame += {static_cast<char>(size >> 8), static_cast<char>(size & 0xff)};
  const std::string mask = tls::secret_bytes(kMaskBytes);
  const size_t begin = frame.append(mask).size();
  frame.resize(begin + size);
  for (size_t i = 0; i < size; ++i) frame[begin + i] = static_cast<char>(payload[i] ^ mask[i % kMaskBytes]);
  return frame;
}

Status PortFrames::add(std::string_view bytes) {
  std::string_view rest = unread_.append(bytes);
  while (rest.size() >= 2 && !is_closed) {
    uint64_t size = static_cast<uint8_t>(rest[1]);
    if ((size & kMaskBit) != 0) return Error{Errc::malformed, "a WebSocket frame of the server has a mask"};
    const size_t head = size == kSizeIn64Bits ? 10 : size == kSizeIn16Bits ? 4 : 2;
    if (rest.size() < head) break;
    if (head > 2) size = 0;
    for (size_t i = 2; i < head; ++i) size = size << 8 | static_cast<uint8_t>(rest[i]);
    if (size > kFrameBytesMax) return Error{Errc::malformed, "a WebSocket frame has more than 4 MiB"};
    if (rest.size() < head + size) break;
    TRY(add_frame(static_cast<Opcode>(static_cast<uint8_t>(rest[0]) & ~kFinalBit), rest.substr(head, size)));
    rest.remove_prefix(head + size);
  }
  unread_.erase(0, unread_.size() - rest.size());
  return ok();
}

Status PortFrames::add_frame(Opcode opcode, std::string_view payload) {
  if (opcode == Opcode::close || opcode == Opcode::ping || opcode == Opcode::pong) {
    if (payload.size() >= kSizeIn16Bits) return Error{Errc::malformed, "a WebSocket control frame is too large"};
    if (opcode == Opcode::ping) ping = payload;
    is_closed = opcode == Opcode::close;
    return ok();
  }
  if (opcode != Opcode::binary && opcode != Opcode::continuation) {
    return Error{Errc::malformed, "a WebSocket frame has an unknown type"};
  }
  if (opcode == Opcode::binary) channel_.reset();
  if (payload.empty()) return ok();
  if (!channel_) {
    channel_ = static_cast<uint8_t>(payload.front());
    payload.remove_prefix(1);
  }
  if (*channel_ >= port_bytes_.size()) return Error{Errc::malformed, "a WebSocket message has an unknown channel"};
  const size_t skipped = std::min(port_bytes_[*channel_], payload.size());
  port_bytes_[*channel_] -= skipped;
  if (*channel_ == 0) {
    data += payload.substr(skipped);
  } else {
    error += payload.substr(skipped, kErrorBytesMax - error.size());
  }
  return ok();
}

}  // namespace millrace::kube::http

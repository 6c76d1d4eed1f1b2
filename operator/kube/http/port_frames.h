#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/result.h"

// Kubernetes' protocol for forwarding one port over a WebSocket (RFC 6455). The first byte of each message is its
// channel: 0 for data, 1 for the text of an error. The server begins each channel with two bytes for the port. See
// pkg/cri/streaming/portforward/websocket.go in k8s.io/kubelet.
namespace millrace::kube::http {

inline constexpr const char* kPortProtocol = "v4.channel.k8s.io";

// The Sec-WebSocket-Accept that answers a Sec-WebSocket-Key.
std::string web_socket_accept(const std::string& key);

enum class Opcode : uint8_t { continuation = 0, binary = 2, close = 8, ping = 9, pong = 10 };
// A frame with a random mask. `payload` has less than 64 KiB.
std::string client_frame(Opcode opcode, std::string_view payload);

// Decodes what the server sends. The caller takes the results out of the public members.
class PortFrames {
 public:
  static constexpr size_t kFrameBytesMax = 4u << 20;  // container runtimes send at most 32 KiB
  static constexpr size_t kErrorBytesMax = 1024;

  // `bytes` may end anywhere. Error: malformed.
  Status add(std::string_view bytes);

  std::string data;
  std::string error;
  std::optional<std::string> ping;  // the latest one
  bool is_closed = false;

 private:
  Status add_frame(Opcode opcode, std::string_view payload);

  std::string unread_;
  std::optional<uint8_t> channel_;          // of the current message
  std::array<size_t, 2> port_bytes_{2, 2};  // still to come on each channel
};

}  // namespace millrace::kube::http

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include <grpcpp/channel.h>
#include <grpcpp/security/credentials.h>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/io/network.h"
#include "broker/rpc/byte_stream.h"
#include "broker/rpc/wire/call_error.h"
#include "broker/rpc/wire/handshake.h"

namespace millrace::rpc {

// Each purpose has its own connections, so that heartbeats do not wait behind record data.
enum class Purpose : uint8_t { quorum, replication, control };

// Pause before a channel reconnects after a failure. It doubles from the minimum to the maximum.
inline constexpr std::chrono::milliseconds kReconnectMin = std::chrono::milliseconds(50);
inline constexpr std::chrono::milliseconds kReconnectMax = std::chrono::milliseconds(500);
// A connection attempt ends after kConnectTimeout. If a connection is silent for kKeepaliveAfter, gRPC sends a ping,
// and closes the connection without an answer after kKeepaliveTimeout. So brokers use a network again about a second
// after it recovers, instead of after TCP's growing pauses. Both ends of a connection do this.
inline constexpr std::chrono::milliseconds kConnectTimeout = std::chrono::milliseconds(1000);
inline constexpr std::chrono::milliseconds kKeepaliveAfter = std::chrono::milliseconds(1000);
inline constexpr std::chrono::milliseconds kKeepaliveTimeout = std::chrono::milliseconds(2000);
// Bytes on a stream that the peer may send before its user has handled them. Only followers let gRPC adapt it, which
// costs pings.
inline constexpr int kWindowBytes = 4 * 1024 * 1024;
// Minimum time between two lookups of a name whose address does not answer. Pods may return with other addresses.
inline constexpr std::chrono::milliseconds kLookUpPause = std::chrono::milliseconds(1000);

// After this time a channel without a connection is replaced by a new one, which looks up the name at once. After a
// failed lookup, as while a pod waits for a node, gRPC's own pause grows to two minutes.
inline constexpr std::chrono::milliseconds kNewChannelAfter = std::chrono::milliseconds(5000);

struct ChannelsOptions {
  Identity self;
  std::function<Result<io::Endpoint>(BrokerId)> address_of;  // any thread; not_found if still unknown
  // Returns a different number for each process of a broker, because a new process may have another address under the
  // same name, as with pods. Any thread. Empty: the name is looked up again only when its address does not answer,
  // which takes kConnectTimeout to detect.
  std::function<int64_t(BrokerId)> life_of{};
  // Returns the credentials for a new channel. Any thread. Empty: plaintext.
  std::function<std::shared_ptr<grpc::ChannelCredentials>()> credentials{};
  const Clock* clock = nullptr;  // null: channels without a connection are kept
};

// Connections to other brokers: one channel for each broker, purpose and shard. A channel is created at its first use,
// and again when the broker's address or process changes or cannot be reached. Thread-safe.
class Channels {
 public:
  explicit Channels(ChannelsOptions options);
  const Identity& self() const { return options_.self; }

  // The address may belong to another broker now, so callers must check the server's identity (check_server).
  Result<std::shared_ptr<grpc::Channel>> to(BrokerId broker, Purpose purpose, size_t shard = 0) EXCLUDES(mutex_);

  // Opens a stream of `method` ("/package.Service/Method") to `broker`. Call on `loop`, which must be a QueueEventLoop.
  // Never fails: `events`, which outlives the stream, receives errors.
  std::unique_ptr<ByteStream> open_stream(BrokerId broker, Purpose purpose, const std::string& method,
                                          io::EventLoop& loop, ByteStreamEvents& events, size_t shard = 0);

 private:
  struct Known {
    io::Endpoint at;
    int64_t life = 0;
    std::shared_ptr<grpc::Channel> channel;
    TimePoint made_at{};
  };
  bool is_stale(const Known& known) const;
  std::shared_ptr<grpc::Channel> make(const io::Endpoint& at, Purpose purpose, size_t shard) const;

  const ChannelsOptions options_;
  Mutex mutex_;
  std::map<std::tuple<BrokerId, Purpose, size_t>, Known> known_ GUARDED_BY(mutex_);
};

}  // namespace millrace::rpc

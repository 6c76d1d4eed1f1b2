#pragma once

#include <cstddef>
#include <memory>

#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/io/event_loop.h"
#include "broker/replication/peer_messages.h"

namespace millrace::replication {

// A follower divides its partitions into shards, one for each of its loops, and has a link for each shard and leader.
// Any link can carry any partition, so brokers need not agree on the number of shards.
inline constexpr size_t kShardsMax = 32;

// Receives the events of one link, on the link's loop and never from within a call of the link. A handler may destroy
// the link.
class PeerLinkEvents {
 public:
  virtual ~PeerLinkEvents() = default;
  virtual void on_message(PeerMessage message) = 0;
  virtual void on_progress() {}  // A part of the next message has arrived.
  // The last event: the peer closed the link, was unreachable or broke a rule of the transport. Not called after
  // close().
  virtual void on_closed(const Error& why) = 0;
};

// One end of a stream between two brokers. The stream delivers messages in order and at most once; it breaks instead of
// losing or repeating one. All calls happen on the link's loop. Destruction closes the link; no event follows.
class PeerLink {
 public:
  virtual ~PeerLink() = default;
  // Queues the message behind the earlier ones and never waits. A closed link drops it. The link holds queued messages
  // until the peer takes them, so senders of Data stop when unsent_bytes() reaches kUnsentBytesMax and continue when
  // acknowledgements arrive.
  virtual void send(PeerMessage message) = 0;
  // Approximate bytes queued by send() that have not left this process.
  virtual size_t unsent_bytes() const = 0;
  // A hint from within on_message(): the caller expects no message before its next send(). The transport may deliver
  // one `at_most` late, which spares both sides a packet for each message.
  virtual void rest(Duration /*at_most*/) {}
  virtual void close() = 0;
};

// Takes the links that other brokers open to this one.
class PeerAcceptor {
 public:
  virtual ~PeerAcceptor() = default;
  // The loop for the links of a shard. Any thread.
  virtual io::EventLoop& loop_for_link(size_t shard) = 0;
  // Called on that loop, before the link's first event. The returned events outlive the link.
  virtual PeerLinkEvents& accept(std::unique_ptr<PeerLink> link) = 0;
};

// Opens streams between brokers. Implemented by rpc/ and by tests. Thread-safe.
class PeerTransport {
 public:
  virtual ~PeerTransport() = default;
  // Opens a stream to `leader`. Call on `loop`. Returns at once; messages wait until the peer is reached. If the peer
  // is unreachable, the link closes. `events` outlives the link.
  virtual std::unique_ptr<PeerLink> connect(BrokerId leader, size_t shard, io::EventLoop& loop,
                                            PeerLinkEvents& events) = 0;
  // Passes links from other brokers to `acceptor` from now on. With null, refuses them, and makes no call of the old
  // acceptor after it has returned. The acceptor outlives its links.
  virtual void set_acceptor(PeerAcceptor* acceptor) = 0;
};

}  // namespace millrace::replication

#include "broker/rpc/peer_transport.h"

#include <utility>

#include "broker/io/posix/real_clock.h"
#include "broker/rpc/message_parts.h"
#include "broker/rpc/peer_codec.h"

namespace millrace::rpc {
namespace {

// A link that also receives the events of its stream, on the link's loop. The user owns the link. The link owns the
// stream and closes it on destruction, so that no event can arrive for a destroyed link.
class GrpcPeerLink final : public replication::PeerLink, public ByteStreamEvents {
 public:
  explicit GrpcPeerLink(std::function<void(Errc)> on_end = {}) : on_end_(std::move(on_end)) {}

  void use(std::unique_ptr<ByteStream> stream) { stream_ = std::move(stream); }
  void tell(replication::PeerLinkEvents& events) { events_ = &events; }

  void send(replication::PeerMessage message) override {
    if (!stream_) return;
    if (auto* hello = std::get_if<replication::Hello>(&message)) hello->reads_parts = true;
    Frame frame = encode(message);
    const size_t size = frame.size();
    if (!peer_reads_parts_ || size <= PartWriter::kPartBytesMin) return stream_->send(std::move(frame));
    const size_t part_bytes = writer_.part_bytes(size, clock_.now());
    if (size <= part_bytes) return stream_->send(std::move(frame));
    for (Frame& part : PartWriter::split(std::move(frame), part_bytes)) stream_->send(std::move(part));
  }
  size_t unsent_bytes() const override { return stream_ ? stream_->unsent_bytes() : 0; }
  void rest(Duration at_most) override {
    if (stream_) stream_->rest(at_most);
  }
  void close() override {
    stream_.reset();
    events_ = nullptr;
  }

 private:
  void on_frame(Bytes frame) override {
    const Result<std::optional<Bytes>> whole = reader_.add(std::move(frame));
    if (!whole) return on_closed(whole.error());
    if (!whole->has_value()) return events_->on_progress();
    auto message = decode_peer_message(**whole);
    if (message) {
      if (auto* hello = std::get_if<replication::Hello>(&*message))
        peer_reads_parts_ = std::exchange(hello->reads_parts, false);
      events_->on_message(std::move(message).value());  // may destroy this
    } else {
      on_closed(message.error());
    }
  }
  void on_closed(const Error& why) override {
    if (on_end_) on_end_(why.code);
    auto* events = std::exchange(events_, nullptr);
    stream_.reset();
    events->on_closed(why);  // may destroy this
  }

  const std::function<void(Errc)> on_end_;
  std::unique_ptr<ByteStream> stream_;
  replication::PeerLinkEvents* events_ = nullptr;
  io::posix::RealClock clock_;
  bool peer_reads_parts_ = false;
  PartWriter writer_;
  PartReader reader_;
};

std::string method_of(size_t shard) { return GrpcPeerTransport::kMethod + (shard == 0 ? "" : std::to_string(shard)); }

}  // namespace

GrpcPeerTransport::GrpcPeerTransport(Channels& channels, const std::vector<io::EventLoop*>& loops,
                                     std::function<void(BrokerId)> on_broken)
    : channels_(channels), on_broken_(std::move(on_broken)) {
  for (io::EventLoop* loop : loops) methods_.emplace_back(*this, *loop);
}

std::map<std::string, ByteStreamAcceptor*> GrpcPeerTransport::methods() {
  std::map<std::string, ByteStreamAcceptor*> all;
  for (size_t shard = 0; shard < replication::kShardsMax; ++shard)
    all[method_of(shard)] = &methods_[shard % methods_.size()];
  return all;
}

std::unique_ptr<replication::PeerLink> GrpcPeerTransport::connect(BrokerId leader, size_t shard, io::EventLoop& loop,
                                                                  replication::PeerLinkEvents& events) {
  std::string method = method_of(shard);
  {
    MutexLock lock(mutex_);
    if (unknown_methods_.erase({leader, shard}) != 0) method = kMethod;
  }
  auto link = std::make_unique<GrpcPeerLink>([this, leader, shard](Errc why) {
    if (on_broken_ && (why == Errc::connection_closed || why == Errc::connection_refused)) on_broken_(leader);
    if (why != Errc::unsupported_version) return;
    MutexLock lock(mutex_);
    unknown_methods_.emplace(leader, shard);
  });
  link->tell(events);
  link->use(channels_.open_stream(leader, Purpose::replication, method, loop, *link, shard));
  return link;
}

void GrpcPeerTransport::set_acceptor(replication::PeerAcceptor* acceptor) {
  MutexLock lock(mutex_);
  acceptor_ = acceptor;
}

ByteStreamEvents* GrpcPeerTransport::accept(std::unique_ptr<ByteStream> stream) {
  MutexLock lock(mutex_);
  if (acceptor_ == nullptr) return nullptr;
  auto made = std::make_unique<GrpcPeerLink>();
  GrpcPeerLink* link = made.get();  // the acceptor must keep the link, which gets events from now on
  link->use(std::move(stream));
  link->tell(acceptor_->accept(std::move(made)));
  return link;
}

}  // namespace millrace::rpc

#include "broker/http/server/server.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/ensure.h"
#include "broker/http/server/chunked_body.h"

namespace millrace::http {
namespace {

constexpr std::string_view kHeadEnd = "\r\n\r\n", kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
constexpr size_t kReadBytes = size_t{16} << 10, kWriteBytes = size_t{128} << 10;
constexpr int kReadsPerTurn = 4;  // Then the loop's other connections have their turn.
constexpr std::chrono::seconds kLingerTimeout{1};

}  // namespace

// The connection of one client. The server and the callbacks of its stream keep it alive. close() drops these
// callbacks. It either reads or writes, so a client that does not take its responses cannot queue further requests.
class Server::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Server& server, std::unique_ptr<io::Stream> stream)
      : server_(server), options_(server.options_), stream_(std::move(stream)) {}

  void start() {
    if (options_.attach) attached_ = options_.attach(stream_);
    place_ = server_.by_activity_.insert(server_.by_activity_.end(), shared_from_this());
    enter(Phase::head, options_.limits.head_timeout);
    if (!options_.prepare) return read();
    options_.prepare([weak = weak_from_this(), loop = options_.loop] { read_later(*loop, weak); });
  }

  void close() {
    if (phase_ == Phase::closed) return;
    const std::shared_ptr<Connection> self = shared_from_this();
    enter(Phase::closed, std::nullopt);
    stream_->close();
    reserve(0);
    server_.by_activity_.erase(place_);
  }

  bool is_handled() const { return phase_ == Phase::handler; }
  bool is_responding() const { return phase_ == Phase::response; }
  bool is_reused() const { return is_reused_; }  // It has carried a whole request and its response.

 private:
  // What the connection waits for. Closing a connection with unread input resets it, and the client may then lose the
  // response. So after refusing a body, the connection lingers: it discards its input for a moment before it closes.
  enum class Phase : uint8_t { head, body, handler, response, linger, closed };
  enum class After : uint8_t { next_request, close, linger };

  void enter(Phase phase, std::optional<Duration> timeout) {
    phase_ = phase;
    if (deadline_) options_.loop->cancel(*std::exchange(deadline_, std::nullopt));
    if (!timeout) return;
    deadline_ = options_.loop->run_after(*timeout, [self = shared_from_this()] {
      self->deadline_.reset();
      self->close();
    });
  }

  void note_activity() { server_.by_activity_.splice(server_.by_activity_.end(), server_.by_activity_, place_); }

  static void read_later(io::EventLoop& loop, const std::weak_ptr<Connection>& weak) {
    loop.post([weak] {
      const std::shared_ptr<Connection> self = weak.lock();
      if (self && self->phase_ != Phase::closed) self->read();
    });
  }

  void read() {
    for (int turn = 0; turn < kReadsPerTurn; ++turn) {
      if (phase_ == Phase::head && !take_head()) return;
      if (phase_ == Phase::body && !take_body()) return;
      std::array<std::byte, kReadBytes> bytes;
      const Result<size_t> got = stream_->read_some(bytes);
      if (!got && got.error().code != Errc::would_block) return close();
      if (!got) return stream_->when_readable([self = shared_from_this()] { self->read(); });
      note_activity();
      if (phase_ != Phase::linger) input_ += as_text({bytes.data(), *got});
    }
    read_later(*options_.loop, weak_from_this());
  }

  // Parses the head if it is complete. Returns false if reading has to pause, because something is being sent.
  bool take_head() {
    const size_t limit = options_.limits.head_bytes_max;
    const size_t end = std::string_view(input_).substr(0, limit).find(kHeadEnd, searched_);
    if (end == std::string_view::npos) {
      if (input_.size() >= limit) return refuse(refusal(431), After::close);
      searched_ = input_.size() - std::min(input_.size(), kHeadEnd.size() - 1);
      return true;
    }
    std::optional<RequestHead> head = parse_head(std::string_view(input_).substr(0, end));
    input_.erase(0, end + kHeadEnd.size());
    searched_ = 0;
    if (!head) return refuse(refusal(400), After::linger);
    omits_body_ = head->request.method == "HEAD";
    if (std::optional<ServerResponse> response = screen(*head)) {
      return refuse(*std::move(response), head->body_bytes == size_t{0} ? After::close : After::linger);
    }
    request_ = std::move(head->request);
    body_bytes_ = head->body_bytes.value_or(0);
    chunks_ = head->is_chunked ? std::optional(ChunkedBody()) : std::nullopt;
    after_ = head->closes || !options_.limits.keeps_alive ? After::close : After::next_request;
    enter(Phase::body, options_.limits.transfer_timeout);
    if (!head->expects_continue || (!chunks_ && input_.size() >= body_bytes_)) return true;
    output_.append(Bytes::copy_of(kContinue));
    write();
    return false;
  }

  std::optional<ServerResponse> screen(const RequestHead& head) const {
    if (head.request.path.size() + head.request.query.size() > kTargetBytesMax) return refusal(414);
    if (options_.screen) {
      if (std::optional<ServerResponse> response = options_.screen(head.request)) return response;
    }
    if (!head.body_bytes && !head.is_chunked) return refusal(411);
    if (head.body_bytes.value_or(0) > options_.limits.body_bytes_max) return refusal(413);
    return std::nullopt;
  }

  // Returns false, as the result of take_head().
  bool refuse(ServerResponse response, After after) {
    after_ = after;
    std::string().swap(input_);
    std::string().swap(request_.body);
    respond(std::move(response));
    return false;
  }

  ServerResponse refusal(int status) const {
    return options_.explain ? options_.explain(status) : ServerResponse{.status = status};
  }

  // Sets the size of the body that the connection holds. Stalled transfers make room for it, because a client could
  // otherwise keep all of it by not sending or not reading. Returns false if it still does not fit.
  bool reserve(size_t bytes) {
    size_t& total = server_.large_bodies_bytes_;
    total -= std::exchange(reserved_bytes_, 0);
    if (bytes <= kSmallBodyBytes) return true;
    while (bytes > options_.limits.large_bodies_bytes_max - total) {
      Connections& all = server_.by_activity_;
      const auto slowest = std::find_if(all.begin(), all.end(), [](const auto& one) {
        return (one->phase_ == Phase::body || one->phase_ == Phase::response) && one->reserved_bytes_ > 0;
      });
      if (slowest == all.end()) return false;
      (*slowest)->close();
    }
    total += reserved_bytes_ = bytes;
    return true;
  }

  // Passes the request to the handler if its body is complete. Returns whether it needs more input.
  bool take_body() {
    if (!reserve(input_.size() + request_.body.size())) return refuse(refusal(503), After::linger);
    if (chunks_) {
      using Progress = ChunkedBody::Progress;
      const Progress progress = chunks_->take(input_, request_.body, options_.limits.body_bytes_max);
      if (progress == Progress::incomplete) return true;
      if (progress != Progress::complete)
        return refuse(refusal(progress == Progress::too_large ? 413 : 400), After::linger);
    } else {
      if (input_.size() < body_bytes_) return true;
      request_.body = std::exchange(input_, input_.substr(body_bytes_));
      request_.body.resize(body_bytes_);
    }
    dispatch();
    return false;
  }

  void dispatch() {
    request_.connection = attached_;
    enter(Phase::handler, std::nullopt);
    const auto reply = [weak = weak_from_this(), loop = options_.loop](ServerResponse response) {
      // It is posted even from the loop itself, so that other clients get their turn between pipelined requests.
      loop->post([weak, response = std::move(response)]() mutable {
        const std::shared_ptr<Connection> self = weak.lock();
        if (!self || self->phase_ == Phase::closed) return;
        ENSURE(self->is_handled());
        self->respond(std::move(response));
      });
    };
    options_.handle(std::exchange(request_, {}), reply);
  }

  void respond(ServerResponse response) {
    const bool fits = reserve(response.body.size());
    if ((response.closes || !fits) && after_ == After::next_request) after_ = After::close;
    if (!fits) response = refusal(503);
    enter(Phase::response, options_.limits.transfer_timeout);
    note_activity();
    output_.append(Bytes::copy_of(format_head(response, options_.headers, after_ != After::next_request)));
    if (!std::exchange(omits_body_, false)) response_body_ = std::move(response.body);
    unsent_ = response_body_;
    write();
  }

  void write() {
    while (!output_.empty() || !unsent_.empty()) {
      if (output_.size() < kWriteBytes) {  // A large body is copied in pieces, so that it is never in memory twice.
        const std::string_view piece = unsent_.substr(0, kWriteBytes);
        output_.append(Bytes::copy_of(piece));
        unsent_.remove_prefix(piece.size());
      }
      const Result<size_t> sent = stream_->write_some(output_);
      if (!sent && sent.error().code != Errc::would_block) return close();
      if (!sent) return stream_->when_writable([self = shared_from_this()] { self->write(); });
      note_activity();
    }
    if (phase_ == Phase::body) return read();  // The client has been told to continue.
    unsent_ = {};
    std::string().swap(response_body_);
    reserve(0);
    if (after_ == After::close) {
      discard_input();
      return close();
    }
    if (after_ == After::linger) {
      enter(Phase::linger, kLingerTimeout);
    } else {
      is_reused_ = true;
      enter(Phase::head, options_.limits.head_timeout);
    }
    read();
  }

  // Discards input that has already arrived, without waiting for more.
  void discard_input() {
    std::array<std::byte, 4096> waste;
    for (int turn = 0; turn < 16 && stream_->read_some(waste); ++turn) {
    }
  }

  Server& server_;
  const ServerOptions& options_;
  std::unique_ptr<io::Stream> stream_;
  std::shared_ptr<void> attached_;
  Connections::iterator place_;
  Phase phase_ = Phase::head;
  bool is_reused_ = false;
  std::optional<io::TimerId> deadline_;

  std::string input_;
  size_t searched_ = 0;  // The end of the head does not begin before this position of the input.
  ServerRequest request_;
  size_t body_bytes_ = 0;
  std::optional<ChunkedBody> chunks_;
  size_t reserved_bytes_ = 0;

  bool omits_body_ = false;
  After after_ = After::close;
  std::string response_body_;
  std::string_view unsent_;  // the part of the response's body that is not in the output yet
  OutputChain output_;
};

Server::Server(ServerOptions options) : options_(std::move(options)) {}

Result<std::unique_ptr<Server>> Server::open(ServerOptions options) {
  std::unique_ptr<Server> server(new Server(std::move(options)));
  Server* const self = server.get();
  TRY_ASSIGN(server->listener_, self->options_.network->listen(
                                    *self->options_.loop, self->options_.at,
                                    [loop = self->options_.loop]() -> io::EventLoop& { return *loop; },
                                    [self](std::unique_ptr<io::Stream> stream) { self->accept(std::move(stream)); }));
  return server;
}

Server::~Server() {
  if (listener_ == nullptr) return;  // the port was in use
  ENSURE(options_.loop->is_current());
  listener_.reset();
  while (!by_activity_.empty()) by_activity_.front()->close();
}

io::Endpoint Server::at() const { return {options_.at.host, listener_->local().port}; }

void Server::accept(std::unique_ptr<io::Stream> stream) {
  if (!make_room()) return;
  if (options_.wrap) stream = options_.wrap(std::move(stream));
  std::make_shared<Connection>(*this, std::move(stream))->start();
}

bool Server::make_room() {
  const size_t limit = options_.limits.connections_max;
  if (by_activity_.size() < limit) return true;
  size_t responding = 0;
  for (const auto& connection : by_activity_) responding += connection->is_responding() ? 1U : 0U;
  auto replaced = std::find_if(by_activity_.begin(), by_activity_.end(), [&](const auto& connection) {
    return !connection->is_handled() && (!connection->is_responding() || responding > limit / 4);
  });
  // A client that pipelines its requests always has one at the handler.
  if (replaced == by_activity_.end()) {
    replaced = std::find_if(by_activity_.begin(), by_activity_.end(),
                            [](const auto& connection) { return connection->is_reused(); });
  }
  if (replaced == by_activity_.end()) return false;
  (*replaced)->close();
  return true;
}

}  // namespace millrace::http

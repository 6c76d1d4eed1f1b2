#pragma once

#include <array>
#include <memory>
#include <span>
#include <string>

#include <openssl/ssl.h>

#include "broker/base/result.h"
#include "broker/io/posix/socket_address.h"
#include "broker/objects/s3/stop_signal.h"
#include "broker/objects/url.h"
#include "broker/tls/openssl.h"

namespace millrace::objects {

// What ends the waiting of one request.
struct Patience {
  const Clock& clock;
  const StopSignal& stop;
  TimePoint deadline;
  Duration silence_max;
};

// A blocking TCP or TLS connection whose every wait has a deadline and can be stopped. For one thread. Errors: io if
// another attempt may succeed, invalid_config if not, and shutting_down.
class Connection {
 public:
  // Tries each address of the host. `tls` is null for a URL without TLS. Only the look-up of the host cannot be
  // stopped.
  static Result<std::unique_ptr<Connection>> open(const Url& url, SSL_CTX* tls, Duration connect_timeout,
                                                  const Patience& patience);
  Connection(std::string origin, int socket) : origin_(std::move(origin)), socket_(socket) {}
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Returns up to `size` bytes, which are valid until the next call; none at the end of the stream.
  Result<std::string_view> read(size_t size, const Patience& patience);
  // Like read(), but receives directly into memory of the caller, which must not be empty. Returns the size.
  Result<size_t> read_into(std::span<char> into, const Patience& patience);
  // Drops the data once the server has begun to respond or has gone, so that the caller gets to read the reason.
  Status write(std::string_view data, const Patience& patience);
  bool is_reusable();

 private:
  Status connect(const io::posix::SocketAddress& address, const Patience& patience);
  Status shake_hands(SSL_CTX& context, const std::string& host, const Patience& patience);
  Status wait(int events, const Patience& patience) const;
  int receive() { return receive(buffer_); }
  int receive(std::span<char> into);
  int events_after(int tls_result) const;

  const std::string origin_;
  const int socket_;
  tls::Owned<SSL, SSL_free> tls_;
  std::array<char, size_t{4} << 10> buffer_{};
  std::string_view unread_;
  bool has_ended_ = false;
  bool drops_writes_ = false;
};

}  // namespace millrace::objects

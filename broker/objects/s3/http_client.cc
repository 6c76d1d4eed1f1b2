#include "broker/objects/s3/http_client.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>
#include <vector>

#include <httplib.h>

#include "broker/base/strings.h"
#include "broker/objects/s3/connection.h"

namespace millrace::objects {
namespace {

constexpr std::chrono::seconds kIdleMax{15};  // Firewalls may drop idle connections without telling either end.

// One request and its response. httplib writes and parses the messages, but does not get the socket: its own
// connections have no deadline for handshakes and headers, and lose a response that arrives during an upload.
class Exchange final : private httplib::Stream, private httplib::ClientImpl {
 public:
  Exchange(const HttpRequest& request, Connection& connection, Patience& patience)
      : ClientImpl(request.url.host, request.url.port),
        request_(request),
        connection_(connection),
        patience_(patience) {
    set_url_encode(false);
    set_decompress(false);
  }

  Result<HttpResponse> run() {
    httplib::Request wire;
    wire.method = request_.method;
    wire.path = request_.url.target;
    wire.headers = {{"Host", request_.url.authority()}, {"User-Agent", "millrace"}, {"Accept-Encoding", "identity"}};
    wire.headers.insert(request_.headers.begin(), request_.headers.end());
    if (request_.body.size() > 0) {
      wire.content_length_ = request_.body.size();
      wire.content_provider_ = [this](size_t /*offset*/, size_t /*left*/, httplib::DataSink& sink) {
        const Status sent = for_each_chunk(request_.body, [&](BytesView chunk) -> Status {
          if (sink.write(as_text(chunk).data(), chunk.size()) && note_progress(chunk.size())) return ok();
          return failure_.value_or(stopped_error());
        });
        if (!sent) fail(sent.error());
        return sent.has_value();
      };
    }
    wire.content_receiver = [this](const char* data, size_t size, uint64_t /*offset*/, uint64_t total) {
      return keep(as_bytes({data, size}), total);
    };
    // httplib would copy a body twice, so it is stopped after the headers if the size is known.
    std::optional<size_t> body_size;
    wire.response_handler = [&](const httplib::Response& head) {
      body_size = direct_size(head);
      return !body_size;
    };
    httplib::Response answer;
    httplib::Error ignored = httplib::Error::Success;
    if (!process_request(*this, wire, answer, /*close_connection=*/false, ignored) && !body_size) {
      return failure_.value_or(
          Error{Errc::io, request_.url.origin() + " has closed the connection, or does not respond with HTTP"});
    }
    HttpResponse response{.status = answer.status};
    TRY_ASSIGN(response.body, body_size ? read_body(*body_size) : Bytes::adopt(std::move(body_)));
    for (const auto& [name, value] : answer.headers) response.headers.emplace(to_lower(name), value);
    return response;
  }

 private:
  // httplib reads lines byte by byte without a limit, and a long status line overflows the stack of its std::regex.
  static constexpr size_t kLineBytesMax = size_t{4} << 10, kHeaderBytesMax = size_t{64} << 10;

  std::optional<size_t> direct_size(const httplib::Response& head) const {
    if ((head.status != 200 && head.status != 206) || head.has_header("Transfer-Encoding")) return std::nullopt;
    const std::string text = head.get_header_value("Content-Length");
    size_t size = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), size);
    if (error != std::errc() || *end != '\0' || size > request_.response_bytes_max) return std::nullopt;
    return size;
  }
  Result<Bytes> read_body(size_t size) {
    Bytes body = Bytes::uninitialized(size);
    for (std::span left(reinterpret_cast<char*>(body.mutable_data()), size); !left.empty();) {
      TRY_ASSIGN(const size_t received, connection_.read_into(left, patience_));
      if (received == 0) return Error{Errc::io, request_.url.origin() + " has closed the connection during a response"};
      if (!note_progress(received)) return stopped_error();
      left = left.subspan(received);
    }
    return body;
  }
  bool note_progress(size_t body_bytes) {
    patience_.deadline += Duration(std::chrono::seconds(1)) * static_cast<int64_t>(body_bytes) / (1 << 20);
    line_bytes_ = header_bytes_ = 0;
    return !patience_.stop.is_set();
  }
  bool keep(BytesView piece, uint64_t total) {
    if (std::max<uint64_t>(total, body_.size() + piece.size()) > request_.response_bytes_max) {
      fail({Errc::invalid_config, request_.url.origin() + " sends a larger response than was requested"});
      return false;
    }
    body_.reserve(total);
    body_.insert(body_.end(), piece.begin(), piece.end());
    return note_progress(piece.size());
  }
  ssize_t fail(Error error) {
    failure_ = std::move(error);
    return -1;
  }

  ssize_t read(char* into, size_t size) override {
    if (line_bytes_ > kLineBytesMax || header_bytes_ > kHeaderBytesMax) {
      return fail({Errc::invalid_config, request_.url.origin() + " sends headers that are too long"});
    }
    const Result<std::string_view> piece = connection_.read(size, patience_);
    if (!piece) return fail(piece.error());
    std::copy(piece->begin(), piece->end(), into);
    header_bytes_ += piece->size();
    line_bytes_ = *piece == "\n" ? 0 : line_bytes_ + piece->size();
    return static_cast<ssize_t>(piece->size());
  }
  ssize_t write(const char* data, size_t size) override {
    const Status written = connection_.write({data, size}, patience_);
    return written ? static_cast<ssize_t>(size) : fail(written.error());
  }
  bool is_readable() const override { return true; }
  bool is_writable() const override { return true; }
  void get_remote_ip_and_port(std::string& /*ip*/, int& /*port*/) const override {}
  void get_local_ip_and_port(std::string& /*ip*/, int& /*port*/) const override {}
  socket_t socket() const override { return -1; }

  const HttpRequest& request_;
  Connection& connection_;
  Patience& patience_;
  std::vector<std::byte> body_;
  size_t line_bytes_ = 0, header_bytes_ = 0;  // since the last bytes of a body
  std::optional<Error> failure_;
};

}  // namespace

HttpClient::HttpClient(HttpOptions options, const Clock& clock, const StopSignal& stop)
    : options_(std::move(options)), clock_(clock), stop_(stop) {}

HttpClient::~HttpClient() = default;

// Each new connection looks up the host and reads the CA file again.
Result<HttpResponse> HttpClient::send(const HttpRequest& request) {
  if (stop_.is_set()) return stopped_error();
  const Url& url = request.url;
  Patience patience{clock_, stop_, clock_.now() + options_.request_timeout, options_.silence_timeout};
  std::unique_ptr<Connection> connection = std::move(idle_);
  if (!connection || idle_origin_ != url.origin() || clock_.now() - idle_since_ > kIdleMax ||
      !connection->is_reusable()) {
    TRY_ASSIGN(const TlsContext tls, url.is_tls ? options_.tls->get(options_.ca_file) : TlsContext());
    TRY_ASSIGN(connection, Connection::open(url, tls.get(), options_.connect_timeout, patience));
  }
  try {
    Result<HttpResponse> response = Exchange(request, *connection, patience).run();
    if (!response && stop_.is_set()) return stopped_error();
    if (response && response->status < 500 && !equal_ignoring_case(response->header("connection"), "close")) {
      idle_ = std::move(connection);
      idle_origin_ = url.origin();
      idle_since_ = clock_.now();
    }
    return response;
  } catch (const std::exception& thrown) {
    return Error{Errc::io, "the response of " + url.origin() + " cannot be read: " + thrown.what()};
  }
}

}  // namespace millrace::objects

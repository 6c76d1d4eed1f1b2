#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// The messages of HTTP/1.1 (RFC 9112) as a server sees them. The client has other types, because its requests name a
// server and stream their bodies.
namespace millrace::http {

using NamedValues = std::vector<std::pair<std::string, std::string>>;

struct ServerRequest {
  std::string method;
  std::string path;   // not decoded, so that an escaped slash differs from a separator
  std::string query;  // not decoded, and without the question mark
  // The names are in lower case. The values of a repeated header are joined with ", ".
  std::map<std::string, std::string> headers;
  std::string body;
  std::shared_ptr<void> connection{};  // see ServerOptions::attach

  std::string header(const std::string& name) const;  // "" if it is absent
  // These functions keep a percent sign that does not begin an escape. In a query, a plus sign stands for a space.
  std::string decoded_path() const;
  NamedValues parameters() const;
};

// The same for a part of a path, and for a query.
std::string decoded_segment(std::string_view segment);
NamedValues parameters_of(std::string_view query);

struct ServerResponse {
  int status = 200;
  std::string type = "text/plain";
  std::string body{};     // It is not sent for HEAD.
  NamedValues headers{};  // besides Content-Type, Content-Length and Connection; without control characters
  bool closes = false;    // The connection ends after it.
};

// A request up to its empty line, and what it says about the rest of the connection.
struct RequestHead {
  ServerRequest request;
  std::optional<size_t> body_bytes;  // nothing if the body has a Transfer-Encoding
  bool is_chunked = false;
  bool expects_continue = false;
  bool closes = false;  // The client sends no further request.
};

// Parses the request line and the headers, which are separated by CRLF. Returns nothing for anything that a proxy might
// read differently: control characters, folded lines, a space before a colon, or an ambiguous size of the body.
std::optional<RequestHead> parse_head(std::string_view text);

// Returns the status line and the headers of a response, with the empty line after them.
std::string format_head(const ServerResponse& response, const NamedValues& common_headers, bool closes);

}  // namespace millrace::http

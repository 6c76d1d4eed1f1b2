#include "broker/http/server/message.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/base/url.h"

namespace millrace::http {
namespace {

std::string_view reason_phrase(int status) {
  static constexpr std::pair<int, std::string_view> kPhrases[] = {{200, "OK"},
                                                                  {400, "Bad Request"},
                                                                  {401, "Unauthorized"},
                                                                  {403, "Forbidden"},
                                                                  {404, "Not Found"},
                                                                  {405, "Method Not Allowed"},
                                                                  {409, "Conflict"},
                                                                  {411, "Length Required"},
                                                                  {413, "Payload Too Large"},
                                                                  {414, "URI Too Long"},
                                                                  {415, "Unsupported Media Type"},
                                                                  {422, "Unprocessable Content"},
                                                                  {429, "Too Many Requests"},
                                                                  {431, "Request Header Fields Too Large"},
                                                                  {500, "Internal Server Error"},
                                                                  {503, "Service Unavailable"}};
  for (const auto& [code, phrase] : kPhrases) {
    if (code == status) return phrase;
  }
  return "Unknown";
}

// Removes the text up to the first separator, and the separator. Returns that text, or everything if there is none.
std::string_view take_until(std::string_view& text, std::string_view separator) {
  const std::string_view front = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), front.size() + separator.size()));
  return front;
}

bool is_token(std::string_view text) { return !text.empty() && is_alphanumeric(text, "!#$%&'*+-.^_`|~"); }

// Tabs do not count.
bool has_control_character(std::string_view text) {
  return std::any_of(text.begin(), text.end(), [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

bool has_element(std::string_view list, std::string_view element) {
  while (!list.empty()) {
    if (equal_ignoring_case(trim(take_until(list, ",")), element)) return true;
  }
  return false;
}

bool parse_header(std::string_view line, std::map<std::string, std::string>& headers) {
  const size_t colon = line.find(':');
  if (colon == std::string_view::npos || !is_token(line.substr(0, colon)) || has_control_character(line)) return false;
  const auto [place, is_new] = headers.try_emplace(to_lower(line.substr(0, colon)));
  place->second.append(is_new ? "" : ", ").append(trim(line.substr(colon + 1)));
  return true;
}

std::string percent_decoded(std::string_view text, bool is_query) {
  std::string decoded;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool may_be_escape = text[i] == '%' && i + 2 < text.size();
    if (const auto byte = may_be_escape ? from_hex(text.substr(i + 1, 2)) : std::nullopt) {
      decoded += *byte;
      i += 2;
    } else {
      decoded += is_query && text[i] == '+' ? ' ' : text[i];
    }
  }
  return decoded;
}

}  // namespace

std::string ServerRequest::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? "" : found->second;
}

std::string ServerRequest::decoded_path() const { return percent_decoded(path, /*is_query=*/false); }

NamedValues ServerRequest::parameters() const { return parameters_of(query); }

std::string decoded_segment(std::string_view segment) { return percent_decoded(segment, /*is_query=*/false); }

NamedValues parameters_of(std::string_view query) {
  NamedValues found;
  for (std::string_view value : split(query, '&')) {
    const std::string_view name = take_until(value, "=");
    if (name.empty()) continue;
    found.emplace_back(percent_decoded(name, /*is_query=*/true), percent_decoded(value, /*is_query=*/true));
  }
  return found;
}

std::optional<RequestHead> parse_head(std::string_view text) {
  std::string_view line = take_until(text, "\r\n");
  const std::string_view method = take_until(line, " ");
  std::string_view target = take_until(line, " ");
  const bool is_http10 = line == "HTTP/1.0";
  if (!is_token(method) || (!is_http10 && line != "HTTP/1.1")) return std::nullopt;
  if (target.empty() || has_control_character(target) || target.find('\t') != std::string_view::npos) {
    return std::nullopt;
  }

  RequestHead head;
  ServerRequest& request = head.request;
  request.method = method;
  request.path = take_until(target, "?");
  request.query = target;
  while (!text.empty()) {
    if (!parse_header(take_until(text, "\r\n"), request.headers)) return std::nullopt;
  }

  const bool is_encoded = request.headers.contains("transfer-encoding");
  if (request.headers.contains("content-length")) {
    head.body_bytes = parse_number<size_t>(request.header("content-length"));  // A repeated header is no number.
    if (!head.body_bytes || is_encoded) return std::nullopt;
  } else if (!is_encoded) {
    head.body_bytes = 0;
  }
  head.is_chunked = is_encoded && !is_http10 && equal_ignoring_case(request.header("transfer-encoding"), "chunked");
  const std::string connection = request.header("connection");
  head.closes = has_element(connection, "close") || (is_http10 && !has_element(connection, "keep-alive"));
  head.expects_continue = !is_http10 && has_element(request.header("expect"), "100-continue");
  return head;
}

std::string format_head(const ServerResponse& response, const NamedValues& common_headers, bool closes) {
  std::string text = "HTTP/1.1 " + std::to_string(response.status) + " ";
  text.append(reason_phrase(response.status)).append("\r\n");
  const auto add = [&text](std::string_view name, std::string_view value) {
    ENSURE(is_token(name) && !has_control_character(value));
    text.append(name).append(": ").append(value).append("\r\n");
  };
  add("Content-Type", response.type);
  add("Content-Length", std::to_string(response.body.size()));
  for (const auto& [name, value] : common_headers) add(name, value);
  for (const auto& [name, value] : response.headers) add(name, value);
  if (closes) add("Connection", "close");
  return text + "\r\n";
}

}  // namespace millrace::http

#include "operator/kube/http/url.h"

#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/http/server/message.h"

namespace millrace::kube::http {

namespace {

Error bad_url(std::string_view name, const char* what) {
  return Error{Errc::invalid_config, std::string(name) + " " + what};
}

}  // namespace

Result<Url> read_url(std::string_view name, std::string_view text) {
  Url url;
  const size_t scheme = text.find("://");
  if (scheme == std::string_view::npos || scheme == 0) return bad_url(name, "must be a URL");
  url.scheme = to_lower(text.substr(0, scheme));
  text.remove_prefix(scheme + 3);
  const size_t slash = std::min(text.find_first_of("/?#"), text.size());
  url.path = text.substr(slash, text.find_first_of("?#") - slash);
  while (url.path.ends_with('/')) url.path.pop_back();
  std::string_view authority = text.substr(0, slash);
  if (const size_t at = authority.rfind('@'); at != std::string_view::npos) {
    const std::string_view login = authority.substr(0, at);
    const size_t colon = std::min(login.find(':'), login.size());
    url.user = millrace::http::decoded_segment(login.substr(0, colon));
    url.password = millrace::http::decoded_segment(login.substr(std::min(colon + 1, login.size())));
    authority.remove_prefix(at + 1);
  }
  const size_t bracket = authority.rfind(']');
  const size_t colon = authority.rfind(':');
  if (colon != std::string_view::npos && (bracket == std::string_view::npos || colon > bracket)) {
    url.port = parse_number<uint16_t>(authority.substr(colon + 1)).value_or(0);
    if (url.port == 0) return bad_url(name, "has no valid port");
    authority = authority.substr(0, colon);
  }
  if (authority.starts_with('[') && authority.ends_with(']')) authority = authority.substr(1, authority.size() - 2);
  if (authority.empty()) return bad_url(name, "has no host");
  url.host = authority;
  return url;
}

}  // namespace millrace::kube::http

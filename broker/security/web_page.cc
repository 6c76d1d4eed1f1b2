#include "broker/security/web_page.h"

#include <httplib.h>

namespace millrace::security {

Result<std::string> get_page(const PageRequest& request, const Clock& clock) {
  const std::string& url = request.url;
  const size_t path = std::min(url.find('/', url.find("://") + 3), url.size());
  try {
    httplib::Client client(url.substr(0, path));
    if (!client.is_valid()) return Error{Errc::io, "the URL is not valid"};
    client.set_connection_timeout(kPageTimeout);
    client.set_read_timeout(kPageTimeout);
    client.set_write_timeout(kPageTimeout);
    if (!request.ca_file.empty()) client.set_ca_cert_path(request.ca_file);
    if (!request.bearer_token.empty()) client.set_bearer_token_auth(request.bearer_token);
    const TimePoint deadline = clock.now() + 2 * kPageTimeout;
    std::string body;
    const httplib::Result answer =
        client.Get(path == url.size() ? "/" : url.substr(path), [&](const char* data, size_t size) {
          body.append(data, size);
          return body.size() <= kPageBytesMax && clock.now() < deadline;
        });
    if (!answer) return Error{Errc::io, httplib::to_string(answer.error())};
    if (answer->status != 200) return Error{Errc::io, "HTTP status " + std::to_string(answer->status)};
    return body;
  } catch (const std::exception& failure) {
    return Error{Errc::io, failure.what()};
  }
}

}  // namespace millrace::security

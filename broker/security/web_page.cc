#include "broker/security/web_page.h"

#include <httplib.h>
#include <openssl/x509v3.h>

#include "broker/io/posix/any_address.h"

namespace millrace::security {

namespace {

// The host of "name", "name:port", "[address]" or "[address]:port".
std::string host_of(const std::string& authority) {
  if (authority.starts_with('[')) return authority.substr(1, authority.find(']') - 1);
  return authority.substr(0, authority.find(':'));
}

// httplib's own check accepts a matching common name even if the certificate has other alternative names.
bool require_name(SSL_CTX& context, const std::string& host) {
  X509_VERIFY_PARAM* const parameters = SSL_CTX_get0_param(&context);
  return X509_VERIFY_PARAM_set1_ip_asc(parameters, host.c_str()) == 1 ||
         X509_VERIFY_PARAM_set1_host(parameters, host.c_str(), host.size()) == 1;
}

std::string reason_of(httplib::Error error, const httplib::Client& client) {
  const long verified = client.ssl_context() == nullptr ? X509_V_OK : client.get_openssl_verify_result();
  if (verified == X509_V_OK) return httplib::to_string(error);
  return std::string("the server's certificate is not trusted: ") + X509_verify_cert_error_string(verified);
}

}  // namespace

Result<std::string> get_page(const PageRequest& request, const Clock& clock) {
  const std::string& url = request.url;
  const size_t authority = url.find("://") + 3;
  const size_t path = std::min(url.find('/', authority), url.size());
  try {
    httplib::Client client(url.substr(0, path));
    const std::string host = host_of(url.substr(authority, path - authority));
    if (!client.is_valid() || (client.ssl_context() != nullptr && !require_name(*client.ssl_context(), host))) {
      return Error{Errc::io, "the URL is not valid"};
    }
    client.set_connection_timeout(kPageTimeout);
    client.set_read_timeout(kPageTimeout);
    client.set_write_timeout(kPageTimeout);
    client.set_default_headers({{"User-Agent", "millrace"}});  // some firewalls reject requests without one
    if (!request.ca_file.empty()) client.set_ca_cert_path(request.ca_file);
    if (!request.bearer_token.empty()) client.set_bearer_token_auth(request.bearer_token);
    std::string body;
    const httplib::Result answer = io::posix::send_to_any_address(client, host, request.addresses_of, [&] {
      const TimePoint deadline = clock.now() + 2 * kPageTimeout;
      return client.Get(path == url.size() ? "/" : url.substr(path), [&](const char* data, size_t size) {
        body.append(data, size);
        return body.size() <= kPageBytesMax && clock.now() < deadline;
      });
    });
    if (!answer) return Error{Errc::io, reason_of(answer.error(), client)};
    if (answer->status != 200) return Error{Errc::io, "HTTP status " + std::to_string(answer->status)};
    return body;
  } catch (const std::exception& failure) {
    return Error{Errc::io, failure.what()};
  }
}

}  // namespace millrace::security

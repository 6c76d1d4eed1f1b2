#pragma once

#include <optional>
#include <string>

#include <openssl/ssl.h>

#include "broker/http/tls_contexts.h"
#include "broker/tls/openssl.h"
#include "operator/kube/http/access.h"
#include "operator/kube/http/credentials.h"

namespace millrace::kube::http {

// A context that trusts only the certificate authority in the identity and presents the certificate there. Error:
// invalid_config if a certificate or key cannot be read.
Result<millrace::http::TlsContext> server_context(const Access& access, const Identity& identity);
// As in client-go, the cluster's authority also counts for an https proxy, in addition to those of the system.
Result<millrace::http::TlsContext> proxy_context(bool is_verified, const std::string& ca_pem);
// When the first certificate of a PEM text expires. None if there is no certificate.
std::optional<Timestamp> end_of_certificate(const std::string& pem);
// Why the last call of the TLS library on this thread failed; "" if it did not.
std::string last_tls_error();

using Store = tls::Owned<X509_STORE, X509_STORE_free>;
// Null if the PEM text has no certificate.
Store store_of(const std::string& pem);

}  // namespace millrace::kube::http

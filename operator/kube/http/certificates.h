#pragma once

#include <memory>
#include <string>
#include <vector>

#include <openssl/ssl.h>

#include "broker/tls/openssl.h"

// Reads X.509 certificates with OpenSSL, by the rules of Go's clients.
namespace millrace::kube::http {

template <auto Free>
using Freed = tls::Releases<Free>;
using Bio = std::unique_ptr<BIO, Freed<&BIO_free_all>>;
using tls::Certificate;
using tls::Key;
using Store = tls::Owned<X509_STORE, X509_STORE_free>;

// All certificates in a PEM text, in order. Skips other text, and certificates that cannot be read.
std::vector<Certificate> certificates_in(const std::string& pem);
// Null if the PEM text has no certificate.
Store store_of(const std::string& pem);

}  // namespace millrace::kube::http

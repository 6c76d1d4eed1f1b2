#pragma once

#include <openssl/x509.h>

#include "broker/base/result.h"

// Revocation lists (RFC 5280). OpenSSL's own check ends at the first trusted certificate, and fails for the list of
// that certificate's issuer. Here every trusted certificate is an anchor, and can still be revoked.
namespace millrace::tls {

// Adds a list to a store that has all its certificates. Error: invalid_config if the list's issuer is among them, and
// has not signed it.
Status add_revocations(X509_STORE& store, X509_CRL& list);

// Like X509_verify_cert(), but also fails if a list of the store names a certificate of the chain, or a trusted one
// above it. An issuer needs no list, and a list counts regardless of its dates.
bool verify_unrevoked(X509_STORE_CTX& check);

}  // namespace millrace::tls

#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include "broker/base/clock.h"

// Owners of OpenSSL's objects, and conversions. For sources that call OpenSSL; other headers do not include this one.
namespace millrace::tls {

template <auto release>
struct Releases {
  template <class T>
  void operator()(T* object) const {
    release(object);
  }
};
template <class T, auto release>
using Owned = std::unique_ptr<T, Releases<release>>;

using Bio = Owned<BIO, BIO_free>;
using Key = Owned<EVP_PKEY, EVP_PKEY_free>;
using Certificate = Owned<X509, X509_free>;
using RevocationList = Owned<X509_CRL, X509_CRL_free>;
inline void free_certificates(STACK_OF(X509) * stack) { sk_X509_pop_free(stack, X509_free); }
using CertificateStack = Owned<STACK_OF(X509), free_certificates>;

inline const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
inline unsigned char* writable_octets(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

// Returns the reason of this thread's last error in OpenSSL, and forgets all of its errors.
std::string last_reason();

Bio reader_of(std::string_view text);  // `text` must outlive it

// Read the first such block of well-formed PEM text. Null if there is none.
Key key_in(std::string_view pem);
Certificate certificate_in(std::string_view pem);

std::string to_pem(const EVP_PKEY& key);  // PKCS#8, not encrypted
std::string to_pem(const X509& certificate);

Timestamp milliseconds_of(const ASN1_TIME& time);

}  // namespace millrace::tls

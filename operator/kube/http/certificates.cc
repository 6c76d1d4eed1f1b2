#include "operator/kube/http/certificates.h"

#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>

namespace millrace::kube::http {

std::vector<Certificate> certificates_in(const std::string& pem) {
  std::vector<Certificate> result;
  const tls::Bio bio = tls::reader_of(pem);
  for (;;) {
    if (Certificate one{PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr)}) {
      result.push_back(std::move(one));
      continue;
    }
    const bool is_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    ERR_clear_error();
    if (is_end) return result;
  }
}

Store store_of(const std::string& pem) {
  const std::vector<Certificate> authorities = certificates_in(pem);
  if (authorities.empty()) return nullptr;
  Store store(X509_STORE_new());
  for (const Certificate& one : authorities) X509_STORE_add_cert(store.get(), one.get());
  return store;
}

}  // namespace millrace::kube::http

#include "operator/kube/http/certificates.h"

#include <array>
#include <utility>

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>

namespace millrace::kube::http {

namespace {

// The reason of a failed verification. The library itself only says that it failed.
int explain_failure(int is_good, X509_STORE_CTX* store) {
  if (is_good == 0) {
    ERR_raise_data(ERR_LIB_USER, ERR_R_OPERATION_FAIL, "the server's certificate is not trusted: %s",
                   X509_verify_cert_error_string(X509_STORE_CTX_get_error(store)));
  }
  return is_good;
}

}  // namespace

Bio reading(const std::string& pem) { return Bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))); }

std::vector<Certificate> certificates_in(const std::string& pem) {
  std::vector<Certificate> result;
  const Bio bio = reading(pem);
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

bool is_address(const std::string& host) {
  std::array<unsigned char, sizeof(in6_addr)> address;
  return inet_pton(AF_INET, host.c_str(), address.data()) == 1 ||
         inet_pton(AF_INET6, host.c_str(), address.data()) == 1;
}

void verify_server(SSL_CTX& context, const std::string& name) {
  X509_VERIFY_PARAM* const rules = SSL_CTX_get0_param(&context);
  // As in Go, every given certificate is trusted. By default, OpenSSL trusts only those that issued themselves.
  X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);
  if (is_address(name)) {
    X509_VERIFY_PARAM_set1_ip_asc(rules, name.c_str());
  } else {
    X509_VERIFY_PARAM_set1_host(rules, name.c_str(), name.size());
  }
  SSL_CTX_set_verify(&context, SSL_VERIFY_PEER, &explain_failure);
}

}  // namespace millrace::kube::http

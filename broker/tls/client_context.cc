#include "broker/tls/client_context.h"

#include <openssl/ssl.h>

#include "broker/tls/openssl.h"

namespace millrace::tls {
namespace {

int verify_without_host(X509_STORE_CTX* check, void*) {
  X509_VERIFY_PARAM* const demands = X509_STORE_CTX_get0_param(check);
  X509_VERIFY_PARAM_set1_host(demands, nullptr, 0);
  X509_VERIFY_PARAM_set1_ip(demands, nullptr, 0);
  return X509_verify_cert(check) == 1 ? 1 : 0;
}

}  // namespace

Result<std::shared_ptr<const Context>> client_context(const Material& material, const Rules& rules, HostCheck check) {
  TRY_ASSIGN(std::shared_ptr<const Context> context, Context::for_client(material, rules));
  if (material.trusted.empty() && SSL_CTX_set_default_verify_paths(context->native()) != 1) {
    return Error{Errc::invalid_config, "the authorities of this machine: " + last_reason()};
  }
  if (check == HostCheck::off) SSL_CTX_set_cert_verify_callback(context->native(), verify_without_host, nullptr);
  return context;
}

}  // namespace millrace::tls

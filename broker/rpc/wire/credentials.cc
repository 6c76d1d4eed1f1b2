#include "broker/rpc/wire/credentials.h"

#include <grpc/grpc.h>
#include <grpc/grpc_security.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>

#include "broker/base/strings.h"
#include "broker/rpc/wire/grpc_runtime.h"
#include "broker/tls/crypto.h"

namespace millrace::rpc {
namespace {

// gRPC's own credentials for changing certificates read PEM files, and serve no connection while these do not fit
// together. Its C interface asks for the certificates before each handshake.
class FetchingCredentials final : public grpc::ServerCredentials {
 public:
  explicit FetchingCredentials(MaterialSource source) : source_(std::move(source)) {}
  void SetAuthMetadataProcessor(const std::shared_ptr<grpc::AuthMetadataProcessor>&) override {}

 private:
  int AddPortToServer(const std::string& address, grpc_server* server) override {
    grpc_server_credentials* const credentials =
        grpc_ssl_server_credentials_create_with_options(grpc_ssl_server_credentials_create_options_using_config_fetcher(
            GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY, fetch, this));
    const int port = grpc_server_add_http2_port(server, address.c_str(), credentials);
    grpc_server_credentials_release(credentials);
    return port;
  }

  // gRPC holds a lock meanwhile.
  static grpc_ssl_certificate_config_reload_status fetch(void* user, grpc_ssl_server_certificate_config** config) {
    auto& self = *static_cast<FetchingCredentials*>(user);
    const std::shared_ptr<const tls::Material> now = self.source_();
    if (std::exchange(self.given_, now) == now) return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    const grpc_ssl_pem_key_cert_pair pair{now->own.key.c_str(), now->own.chain.c_str()};
    *config = grpc_ssl_server_certificate_config_create(now->trusted.c_str(), &pair, 1);
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
  }

  const MaterialSource source_;
  std::shared_ptr<const tls::Material> given_;
};

}  // namespace

std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const tls::Material& material) {
  prepare_grpc();
  return grpc::SslCredentials({material.trusted, material.own.key, material.own.chain});
}

std::shared_ptr<grpc::ServerCredentials> server_credentials(MaterialSource source) {
  prepare_grpc();
  return std::make_shared<FetchingCredentials>(std::move(source));
}

std::string digest_of(const tls::Material& material) {
  return to_hex(tls::digest(tls::Hash::sha256, material.own.chain + material.trusted));
}

}  // namespace millrace::rpc

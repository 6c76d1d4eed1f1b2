#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/tls/stores.h"

struct ssl_ctx_st;

namespace millrace::tls {

enum class ClientAuth : uint8_t { none, requested, required };

struct Rules {
  bool has_tls12 = true;
  bool has_tls13 = true;
  // IANA's names, for both versions. Empty: AES-GCM and ChaCha20 with forward secrecy.
  std::vector<std::string> cipher_suites{};
  ClientAuth client_auth = ClientAuth::none;
  bool uses_kernel = false;  // see TlsStream
};

// The keys and rules for new connections. Immutable and thread-safe. A connection keeps the context of its start.
//
// Each trusted certificate is an anchor, also that of an intermediate authority: its siblings are not trusted. A
// revocation list counts for the certificates of its issuer, trusted ones included, even after its own end. There is no
// resumption of sessions, so every connection has its certificate checked.
class Context {
 public:
  // Error: invalid_config.
  static Result<std::shared_ptr<const Context>> for_server(const Material& material, const Rules& rules);
  static Result<std::shared_ptr<const Context>> for_client(const Material& material, const Rules& rules = {});

  explicit Context(ssl_ctx_st* adopted) : native_(adopted) {}
  ~Context();
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  ssl_ctx_st* native() const { return native_; }

 private:
  ssl_ctx_st* const native_;
};

}  // namespace millrace::tls

#pragma once

#include <memory>
#include <thread>

#include "operator/kube/http/certificates.h"
#include "operator/kube/http/proxy.h"

namespace millrace::kube::http {

// Presents a TLS connection to a proxy as a plain socket, because httplib cannot run TLS inside TLS. A thread copies
// the bytes in both directions until one side closes or the relay is destroyed.
class TlsRelay {
 public:
  // `socket` is connected to the proxy. On success the relay takes that connection, and the same file descriptor is the
  // plain socket. The context of an error says why the handshake failed.
  static Result<std::unique_ptr<TlsRelay>> start(int socket, const Proxy& proxy);
  ~TlsRelay();

 private:
  using Session = std::unique_ptr<SSL, Freed<&SSL_free>>;

  TlsRelay(Session session, int plain);
  void copy();

  const Session session_;
  const int plain_;
  std::thread thread_;
};

}  // namespace millrace::kube::http

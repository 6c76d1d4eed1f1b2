#pragma once

#include <map>
#include <memory>
#include <string>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/objects/object_store.h"
#include "broker/objects/s3/stop_signal.h"
#include "broker/objects/s3/tls_contexts.h"
#include "broker/objects/url.h"

namespace millrace::objects {

using Headers = std::map<std::string, std::string>;  // the names are in lower case

struct HttpRequest {
  std::string method;
  Url url;  // its target is sent as it is
  Headers headers{};
  Content body{};
  size_t response_bytes_max = size_t{1} << 20;
};

struct HttpResponse {
  int status = 0;
  Headers headers;
  Bytes body;

  std::string header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? "" : found->second;
  }
};

struct HttpOptions {
  std::string ca_file{};  // "": the system's CAs
  Duration connect_timeout = std::chrono::seconds(3);
  Duration silence_timeout = std::chrono::seconds(10);
  // A request may take this long, plus one second for each MiB that it has transferred.
  Duration request_timeout = std::chrono::seconds(20);
  std::shared_ptr<TlsContexts> tls = std::make_shared<TlsContexts>();  // Copies of the options share it.
};

class Connection;

// One HTTP connection, which is kept between requests. It follows no redirection, because that could take credentials
// elsewhere. For one thread.
class HttpClient {
 public:
  HttpClient(HttpOptions options, const Clock& clock, const StopSignal& stop);
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  // Blocks. Errors: io if another attempt may succeed, invalid_config if not, corrupt for a damaged request body, and
  // shutting_down.
  Result<HttpResponse> send(const HttpRequest& request);

 private:
  const HttpOptions options_;
  const Clock& clock_;
  const StopSignal& stop_;
  std::unique_ptr<Connection> idle_;
  std::string idle_origin_;
  TimePoint idle_since_;
};

}  // namespace millrace::objects

#pragma once

#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "broker/io/file_system.h"
#include "broker/objects/s3/http_client.h"
#include "broker/tls/context.h"

namespace millrace::browse {

inline constexpr size_t kSchemaBytesMax = size_t{512} << 10;  // with all references

// Sends requests to a schema registry, with its credentials. Follows no redirect. For one thread at a time.
class RegistryClient {
 public:
  // See Registry::open().
  static Result<std::unique_ptr<RegistryClient>> open(io::FileSystem& files, Clock& clock, const std::string& url,
                                                      const std::map<std::string, std::string>& settings,
                                                      Duration request_timeout);

  // `path` begins with "/". The context of an error is a clause. The code is io if other requests would fail, too.
  Result<nlohmann::json> get(const std::string& path);

 private:
  RegistryClient(Clock& clock, Duration timeout)
      : options_{.connect_timeout = timeout * 2 / 3, .silence_timeout = timeout * 3, .request_timeout = timeout},
        http_(options_, clock, never_) {}
  Status apply_keys();

  objects::Url url_;
  objects::Headers headers_;
  std::shared_ptr<const tls::Context> keys_;  // null without TLS
  objects::TlsContext with_keys_;
  const objects::HttpOptions options_;
  const objects::StopSignal never_{};
  objects::HttpClient http_;
};

}  // namespace millrace::browse

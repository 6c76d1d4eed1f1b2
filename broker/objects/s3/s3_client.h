#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "broker/io/random.h"
#include "broker/objects/object_metrics.h"
#include "broker/objects/object_store.h"
#include "broker/objects/s3/checksum_choice.h"
#include "broker/objects/s3/credential_cache.h"
#include "broker/objects/s3/http_client.h"
#include "broker/objects/settings.h"

namespace millrace::objects {

struct RetryLimits {
  int attempts = 8;
  Duration first_backoff = std::chrono::milliseconds(50);  // it doubles with each attempt, and has jitter
  Duration time = std::chrono::seconds(15);                // no attempt begins later
};

// What all clients of a store share.
struct S3Context {
  const Settings& settings;
  HttpOptions http;
  RetryLimits retries;
  const Clock& clock;
  io::Random& random;
  CredentialCache& credentials;
  ObjectMetrics& metrics;
  const StopSignal& stop;
  ChecksumChoice& checksum;
  std::atomic<bool>& keeps_versions;  // a bucket never returns to having no versions
};

// The operations of ObjectStore as blocking calls on one connection. For one thread.
class S3Client {
 public:
  explicit S3Client(const S3Context& context) : context_(context), http_(context.http, context.stop) {}

  Status put(const std::string& key, const Content& content);
  Result<Bytes> get(const std::string& key, ByteRange range);
  Result<Listing> list(const std::string& prefix, const std::string& page);
  Status copy(const std::string& from, const std::string& to);
  Status remove(const std::string& key);

 private:
  // Returns whether the response is the expected one.
  using Accept = std::function<bool(const HttpResponse&)>;

  HttpRequest request_for(const char* method, const std::string& key) const;
  HttpRequest put_request(const std::string& key, const Content& content, const char* header,
                          std::string_view checksum) const;
  CrcSupport probe_crc();
  Status call(Operation operation, const HttpRequest& request, const Accept& accept);
  Result<HttpResponse> send(Operation operation, HttpRequest request, const Credentials& credentials);

  const S3Context& context_;
  HttpClient http_;
};

}  // namespace millrace::objects

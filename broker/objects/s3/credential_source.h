#pragma once

#include <functional>
#include <string>

#include "broker/io/file_system.h"
#include "broker/objects/s3/credentials.h"
#include "broker/objects/s3/http_client.h"
#include "broker/objects/settings.h"

namespace millrace::objects {

// Returns the value of an environment variable, or "".
using Environment = std::function<std::string(const char* name)>;

// Gets credentials from the one source that the settings name. It borrows its arguments.
class CredentialSource {
 public:
  CredentialSource(const Settings& settings, const Environment& environment, io::FileSystem& fs, HttpClient& http)
      : settings_(settings), environment_(environment), fs_(fs), http_(http) {}

  // Blocks, and reads all files again. An error has a complete sentence without secrets.
  Result<Credentials> fetch();

 private:
  Result<Credentials> from_named_source();
  Result<Credentials> from_environment() const;
  Result<Credentials> from_files() const;
  Result<Credentials> read_files() const;
  Result<Credentials> from_web_identity();
  Result<Credentials> from_pod_identity();
  Result<std::string> variable(const char* name) const;
  Result<std::string> file(const std::string& path) const;

  const Settings& settings_;
  const Environment& environment_;
  io::FileSystem& fs_;
  HttpClient& http_;
};

// Whether a pod's token may be sent there: with TLS, to loopback, or to the fixed addresses of the agents of AWS.
bool may_get_pod_token(const Url& url);

}  // namespace millrace::objects

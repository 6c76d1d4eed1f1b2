#pragma once

#include <cstdint>

#include "broker/objects/s3/credentials.h"
#include "broker/objects/s3/http_client.h"
#include "broker/objects/settings.h"

namespace millrace::objects {

enum class Remedy : uint8_t {
  none,
  retry,
  new_credentials,
  // The cause is usually a missing permission, but AWS gives the same answer for a revoked session.
  recent_credentials,
};

struct Failure {
  Error error;  // as ObjectStore describes it
  Remedy remedy = Remedy::none;
};

// Explains a response that is not the expected one, whatever its status.
Failure failure_of(const HttpResponse& response, const Settings& settings, const Credentials& used);

}  // namespace millrace::objects

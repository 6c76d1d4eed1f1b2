#pragma once

#include <vector>

#include "operator/api/schema.h"

namespace millrace::api {

// Checks a Secret's fields by the rules of Kubernetes. No problem quotes a value.
std::vector<Problem> secret_problems(const kube::Object& secret);

}  // namespace millrace::api

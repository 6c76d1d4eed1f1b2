#pragma once

#include <cstdint>
#include <string>

#include "operator/kube/object.h"

namespace millrace::api {

// What every custom resource has besides its specification.
struct Identity {
  kube::Object object;  // with the defaults of its schema
  std::string name_space;
  std::string name;
  std::string uid;
  int64_t generation = 0;
  bool is_deleting = false;
};

}  // namespace millrace::api

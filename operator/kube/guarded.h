#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "operator/kube/object.h"

namespace millrace::kube {

// Runs a step that reads objects which no schema has checked. Error: also invalid_argument if a field has a wrong type.
template <typename Step>
auto guarded(const Step& step) -> decltype(step()) {
  try {
    return step();
  } catch (const Json::exception& problem) {
    return Error{Errc::invalid_argument, std::string("an object has a malformed field: ") + problem.what()};
  }
}

}  // namespace millrace::kube

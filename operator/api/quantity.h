#pragma once

#include <string_view>

#include "broker/base/result.h"

namespace millrace::api {

// The bytes of a quantity in Kubernetes' format, such as "10Gi", "1.5T" or "500M". Error: malformed.
Result<double> bytes_of(std::string_view quantity);
// The same for CPUs, such as "2" or "250m".
Result<double> cpus_of(std::string_view quantity);

}  // namespace millrace::api

#pragma once

#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace millrace::metadata {

inline constexpr size_t kTopicNameBytesMax = 249;  // so that "<topic>-<partition>" fits a file name

// Fails with invalid_topic unless the name has 1 to 249 characters of [a-zA-Z0-9._-] and is neither "." nor "..".
Status check_topic_name(std::string_view name);

// Returns the name with '.' replaced by '_'. Topics with equal folded names collide in the metric names of clients.
std::string folded_topic_name(std::string_view name);

}  // namespace millrace::metadata

#pragma once

#include <string_view>

namespace millrace::metadata {

// The operator appends this to a group's errors.deadletterqueue.topic.name when the group may no longer write to that
// topic. Brokers neither create a topic with such a name for dead letters nor write any to it, so failed records wait.
// Earlier releases accept the name, too, and wait for the topic to exist.
inline constexpr std::string_view kRefusedLettersSuffix = ".millrace-refused";

}  // namespace millrace::metadata

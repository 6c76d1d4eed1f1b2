#pragma once

#include <string>
#include <string_view>

#include "broker/metadata/image/topic_name.h"

namespace millrace::metadata {

// The operator or a mirror appends this to a group's errors.deadletterqueue.topic.name when the group may no longer
// write to that topic. Brokers neither create a topic with such a name for dead letters nor write any to it, so failed
// records wait. Earlier releases accept the name, too, and wait for the topic to exist.
inline constexpr std::string_view kRefusedLettersSuffix = ".millrace-refused";

inline std::string refused_letters_topic(std::string_view topic) {
  return std::string(topic.substr(0, kTopicNameBytesMax - kRefusedLettersSuffix.size())).append(kRefusedLettersSuffix);
}

}  // namespace millrace::metadata

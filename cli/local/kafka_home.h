#pragma once

#include <string>

#include "broker/io/file_system.h"

namespace millrace::cli {

// What the workers of Kafka Connect need on this machine.
struct KafkaHome {
  std::string directory;  // absolute; "" without --kafka-home
  std::string java = "java";
};

// Checks the value of --kafka-home, and runs Java to learn its version. An error's context is a message for the user.
Result<KafkaHome> find_kafka_home(io::FileSystem& fs, const std::string& given);

Result<std::string> absolute_path(const std::string& path);

}  // namespace millrace::cli

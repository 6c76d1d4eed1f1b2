#pragma once

#include <string>

#include "broker/base/result.h"
#include "broker/io/file_system.h"

namespace millrace::app {

// Refuses a data directory that Apache Kafka created. Its topics are defined in a metadata log or ZooKeeper that this
// broker cannot read, so the broker would set them aside. Reads only. The message of invalid_config describes the
// directory and the remedy.
Status refuse_data_of_kafka(io::FileSystem& fs, const std::string& path);

}  // namespace millrace::app

#include "broker/app/config/foreign_data.h"

#include <array>
#include <string_view>

namespace millrace::app {
namespace {

struct Sign {
  std::string_view file;
  std::string_view text;  // content that identifies the file; empty: the file's existence is enough
};

// Files of Apache Kafka. This broker writes them with other content, or not at all.
constexpr std::array kSigns{
    Sign{"meta.properties", "broker.id="},                           // of a cluster with ZooKeeper
    Sign{"bootstrap.checkpoint", ""},                                // written by `kafka-storage format`
    Sign{"__cluster_metadata-0/quorum-state", "\"data_version\":"},  // written when a node starts
};

Error belongs_to_kafka(const std::string& directory, const std::string& file) {
  return {Errc::invalid_config, "data directory " + directory + " belongs to Apache Kafka (" + file +
                                    ") and was not changed. Choose another directory, and copy the topics from the "
                                    "running Kafka cluster with `millrace mirror`"};
}

}  // namespace

Status refuse_data_of_kafka(io::FileSystem& fs, const std::string& path) {
  for (const Sign& sign : kSigns) {
    const std::string file = io::join_path(path, sign.file);
    const Result<bool> exists = fs.exists(file);
    if (!exists || !*exists) continue;  // opening the data directory will report the error
    if (!sign.text.empty()) {
      const Result<std::string> text = io::read_small_file(fs, file);
      if (!text || text->find(sign.text) == std::string::npos) continue;
    }
    return belongs_to_kafka(path, file);
  }
  return ok();
}

}  // namespace millrace::app

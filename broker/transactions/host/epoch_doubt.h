#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "broker/base/clock.h"
#include "broker/io/file_system.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/storage/disk/log_dir.h"

namespace millrace::transactions {

// Whether __transaction_state may have lost records, so that this broker's coordinators must doubt the producer epochs
// that they load. The metadata shows a loss only for a moment, so a file in the data directory keeps the doubt until
// the coordinators have had time to write it into their logs.
class EpochDoubt {
 public:
  // `has_everything`: this broker's logs have kept all that its previous process wrote.
  EpochDoubt(const storage::LogDir& dir, Clock& clock, bool has_everything);

  void look(const metadata::ClusterImage& image);  // may write to the disk
  bool is_set() const { return is_set_; }          // thread-safe

 private:
  io::FileSystem& fs_;
  const std::string path_;
  const BrokerId self_;
  Clock& clock_;
  bool has_everything_;  // counts only for the first image
  bool is_stored_;
  std::atomic<bool> is_set_;
  std::optional<TimePoint> in_sync_since_;  // all replicas of the topic, in all images since then
};

}  // namespace millrace::transactions

#pragma once

#include "broker/backup/pipeline.h"
#include "broker/backup/point.h"
#include "broker/tiering/bucket.h"

// Finds and reads the objects of archives and of tiered storage, which have the same keys and format.
namespace millrace::backup {

using tiering::Bucket;
using tiering::is_damage;
using Keys = std::vector<objects::Listing::Entry>;

struct StoredObject {
  tiering::ObjectName name;
  uint64_t bytes = 0;
};
using StoredObjects = std::vector<StoredObject>;

// Fails with overloaded beyond some million keys.
Task<Result<Keys>> list_all(Bucket& bucket, std::string prefix);
Task<Status> check_exists(Bucket& bucket, std::string key);

// Lists the objects under a prefix of "tiers/", one log at a time.
class LogListing {
 public:
  LogListing(Bucket& bucket, std::string prefix) : bucket_(bucket), prefix_(std::move(prefix)) {}

  Task<Status> next();  // leaves `objects` empty at the end

  metadata::RemoteLogId log;
  StoredObjects objects;

 private:
  Bucket& bucket_;
  const std::string prefix_;
  std::optional<millrace::objects::Listing> page_;
  size_t position_ = 0;
};

// Picks the objects of the archive from those of its partition, in order. Error: not_found. With `skips_gaps`, it
// continues with the nearest earlier object instead.
Result<StoredObjects> archive_of(const PartitionBackup& backup, const StoredObjects& listed, bool skips_gaps = false);
// Returns the manifest, the pages and the objects of a remote log.
Task<Result<StoredObjects>> objects_of(Bucket& bucket, metadata::RemoteLog log);
// Downloads and verifies a whole object, and returns its batches.
Task<Result<Bytes>> read_batches(Bucket& bucket, const metadata::RemoteLogId& log, const StoredObject& object);

}  // namespace millrace::backup

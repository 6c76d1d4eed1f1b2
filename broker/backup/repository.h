#pragma once

#include "broker/backup/context.h"
#include "broker/backup/stored_objects.h"

namespace millrace::backup {

inline constexpr const char* kBackupsFolder = "backups/";

// Returns an object that is one section, after verifying its checksum.
Task<Result<Bytes>> read_section(Bucket& bucket, std::string key, size_t bytes_max, ObjectId id);

struct PointName {
  Timestamp time = 0;
  bool is_consistent = true;

  std::string key() const;
};

// A copy of a restore point, which keeps the backup from deleting that point's objects.
struct Pin {
  Uuid restore;
  Timestamp point = 0;

  std::string key() const;
};

std::string pack_key(const ObjectId& id);
std::optional<ObjectId> parse_pack_key(std::string_view key);

Bucket tiers_of_point(const Context& context, const Point& point);  // the folder of the cluster that has written it

// The folder of one backup, which may belong to another cluster.
class Repository {
 public:
  Repository(const Context& context, const Uuid& backup);

  Task<Result<std::vector<PointName>>> list_points();  // the oldest first
  Task<Result<std::vector<Pin>>> list_pins();
  Task<Result<PointPointer>> read_point(Timestamp time);
  Task<Result<PointPointer>> read_pinned(const metadata::Restore& restore);
  Task<Status> pin(Uuid restore, PointPointer point);  // fails with not_found if the point has expired
  Task<Status> unpin(Uuid restore);

  const Uuid id;
  Bucket bucket;

 private:
  Task<Result<PointPointer>> read(std::string key, Timestamp time);
};

}  // namespace millrace::backup

#pragma once

#include "broker/backup/context.h"
#include "broker/backup/stored_objects.h"

namespace millrace::backup {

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

struct BackupLabel {
  Uuid id;
  std::string name;
  std::string cluster_id;

  static auto fields(auto& s) { return std::tie(s.id, s.name, s.cluster_id); }
};

struct Selector {
  std::string source;  // a name or an ID; "": the cluster's own backup
  Timestamp time = -1;
  bool allows_inconsistent = false;
  std::string topic{};  // without a time: the point must have this topic
};

struct Selection {
  Uuid backup;
  PointPointer point;
};

// All backups under the store's prefix.
class Catalog {
 public:
  explicit Catalog(const Context& context);

  static std::string key_of(const BackupLabel& label);
  Completion<Status> add(const BackupLabel& label);
  Task<Status> remove(Uuid id);
  Task<Result<std::vector<BackupLabel>>> list();  // A renamed backup has several labels.
  // Fails with invalid_argument if nothing matches, and then says what there is.
  Task<Result<Selection>> select(Selector selector);

  Bucket bucket;

 private:
  Task<Result<std::set<Uuid>>> find(std::string source);

  const Context& context_;
};

}  // namespace millrace::backup

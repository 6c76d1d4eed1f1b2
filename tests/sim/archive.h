#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/truth.h"

#include "broker/metadata/image/cluster_image.h"
#include "broker/tiering/format.h"

namespace millrace::sim {

class Cluster;

// Reads the committed objects straight from the bucket, without the brokers and without faults. It checks that they
// exist, that they have no gaps, and that their records are the true ones. It is empty in a run without tiers.
class Archive {
 public:
  explicit Archive(Cluster& cluster) : cluster_(cluster) {}

  void image_changed(const metadata::ClusterImage& before, const metadata::ClusterImage& now);
  void verify();  // checks all objects, and not only the new ones
  // Returns the key of an object that the brokers have yet to delete, or "".
  std::string any_garbage();
  void lose_manifest(const Place& place);   // deletes the committed manifest, or one of its pages
  std::map<std::string, Bytes> lose_all();  // empties the bucket, and returns its objects

  bool has_all_objects(const Place& place, Offset from);
  metadata::RemoteLog remote_log(const Place& place) const;  // of the newest image; empty before the first commit
  // These two know only the topics of Cluster::topics(), and remember records that have been deleted since.
  const std::map<int64_t, Stored>& records(const Place& place) { return uploaded_[place].records; }
  uint64_t bytes_between(const Place& place, Offset from, Offset below);

 private:
  struct Uploaded {
    std::map<int64_t, Stored> records;
    std::map<Offset, uint64_t> batch_bytes;  // by last offset
  };
  struct Listed {
    std::vector<std::string> manifests;  // keys
    std::vector<tiering::ObjectEntry> objects;
  };
  const Bytes* find(const std::string& key);  // reports a violation if it returns null
  std::optional<tiering::Manifest> read_manifest(const metadata::RemoteLogId& log, const metadata::ObjectId& id);
  Listed list(const metadata::RemoteLog& log, Offset from);
  void take(const Place& place, const metadata::RemoteLog& log, const tiering::ObjectEntry& object);

  Cluster& cluster_;
  std::map<Place, Uploaded> uploaded_;
  std::map<std::string, Bytes> lost_;  // the objects that the simulation has deleted
};

}  // namespace millrace::sim

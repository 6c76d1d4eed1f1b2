#pragma once

#include <map>
#include <memory>
#include <set>

#include "broker/mirror/context.h"
#include "broker/mirror/spec.h"

namespace millrace::mirror {

// All that a broker needs to connect to the source of a mirror.
struct SourceAccess {
  ConfigValues properties;  // These two are those of the mirror.
  Uuid settings;
  Spec spec;
  std::string cluster_id;  // empty: any
  kafka_client::Transport transport;
};
using AccessPointer = std::shared_ptr<const SourceAccess>;

// The client settings of mirrors. They have credentials, so the metadata log and with it the backup have only their
// IDs. Each broker keeps them in files of its own, and fetches those that it lacks from other brokers.
class SettingsStore {
 public:
  explicit SettingsStore(const Context& context);

  // Stores new settings on a majority of the brokers, and returns their ID.
  Task<Result<Uuid>> put(ConfigValues values);
  // Fails with not_found if no broker that answers has them.
  Task<Result<ConfigValues>> get(Uuid id);
  // Returns the same pointer until the mirror's source or settings change.
  Task<Result<AccessPointer>> access(std::string mirror);
  Result<AccessPointer> make_access(const Mirror& mirror, const ConfigValues& settings) const;

  // This broker's files.
  Status save(const StoredSettings& settings);
  Result<StoredSettings> load(const Uuid& id) const;

  // Call it at intervals while is_empty() is false or the cluster has mirrors. It fetches the settings that mirrors
  // have, and removes the others.
  void maintain(const metadata::ClusterImage& image);
  bool is_empty() const { return files_.empty(); }

 private:
  std::string path_of(const Uuid& id) const { return io::join_path(directory_, id.to_string()); }
  Task<Done> fetch(Uuid id);

  const Context& context_;
  const std::string directory_;
  std::map<Uuid, TimePoint> files_;  // with the time until which each is kept without a mirror
  std::map<std::string, AccessPointer> accesses_;
  std::set<Uuid> fetched_;  // just now
  io::TaskSet fetches_;
};

}  // namespace millrace::mirror

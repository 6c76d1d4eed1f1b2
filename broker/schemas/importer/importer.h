#pragma once

#include <atomic>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/schemas/client/transports.h"
#include "broker/schemas/importer/source_registry.h"

namespace millrace::schemas {

class Registry;

// Copies another registry into that of this cluster for a mirror. See docs/internals/mirrors.md#schemas.
class Importer {
 public:
  struct Options {
    std::string mirror, context;
    schema_client::HttpOptions source;
    size_t bytes_max = 0;
  };

  Importer(Registry& registry, io::FileSystem& files, Clock& clock, Options options)
      : registry_(registry), files_(files), clock_(clock), options_(std::move(options)) {}

  // Blocks until this cluster has all versions that the source had at the call. For one thread at a time. A pass that
  // is not `thorough` reads only a few of the configs that were read before. Errors have complete messages.
  Status run_pass(const http::StopSignal& stop, bool is_thorough);
  void cancel() { is_cancelled_ = true; }  // Thread-safe. No further request begins.

 private:
  struct KnownConfig {
    TimePoint read_at = TimePoint::min();
    bool exists = false;
  };

  Result<schema_client::Reply> ask_registry(const schema_client::Call& call) const;
  // Returns for each item why it was not stored, or "". See api/mirroring.cc.
  Result<std::vector<std::string>> store(const std::vector<std::string>& items) const;
  Status hide_removed(const SourceRegistry& source, const SourceVersions& versions);
  Status copy_versions(SourceVersions waiting);
  Status copy_configs(const SourceRegistry& source, bool is_thorough);

  Registry& registry_;
  io::FileSystem& files_;
  Clock& clock_;
  Options options_;
  std::atomic<bool> is_cancelled_{false};
  // Only what the source is known to have had is ever removed here.
  std::map<VersionKey, int32_t> copied_ids_;
  std::map<std::string, KnownConfig> configs_;
};

}  // namespace millrace::schemas

#pragma once

#include <map>
#include <string>

#include "broker/mirror/copy/copier.h"

namespace millrace::mirror {

// The part of mirrors that runs on every broker: it keeps a Copier for each mirror, and takes the steps that the
// controller's broker asks for.
class Agent {
 public:
  Agent(const Context& context, SettingsStore& settings) : context_(context), settings_(settings) {}

  void apply(const metadata::ClusterImage& image);  // call it after changes, and at intervals
  Task<Result<Bytes>> take_step(Step step, Bytes body);
  std::map<std::string, uint64_t> copied_bytes() const;  // by mirror

 private:
  SurveyResponse survey(const SurveyRequest& request);
  struct CheckedCut {
    LeaderEpoch epoch;
    Offset cut;
    bool reopens = false;
  };
  bool reopens_uploaded(const PartitionId& id, const replication::MirroredLog& log, LeaderEpoch epoch, Offset cut);
  bool truncate(replication::MirroredLog& log, LeaderEpoch epoch, bool by_epoch) const;
  Result<Offset> save(const SaveRequest& request) const;

  const Context& context_;
  SettingsStore& settings_;
  std::map<std::string, Copier> copiers_;
  std::map<PartitionId, CheckedCut> checked_cuts_;
};

}  // namespace millrace::mirror

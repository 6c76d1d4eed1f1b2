#include "broker/transactions/host/epoch_doubt.h"

#include <algorithm>
#include <utility>

#include "broker/base/logger.h"

namespace millrace::transactions {

namespace {
const Logger kDoubtLog("transactions");
}  // namespace

EpochDoubt::EpochDoubt(const storage::LogDir& dir, Clock& clock, bool has_everything)
    : fs_(dir.reserve().files()),
      path_(io::join_path(dir.path(), ".millrace_epochs_in_doubt")),
      self_(dir.meta().node),
      clock_(clock),
      has_everything_(has_everything),
      is_stored_(fs_.exists(path_).value_or(true)),
      is_set_(is_stored_) {}

void EpochDoubt::look(const metadata::ClusterImage& image) {
  const bool has_everything = std::exchange(has_everything_, true);
  const metadata::TopicImage* const topic = image.find_topic(metadata::kTransactionsTopic);
  if (topic == nullptr) return;
  constexpr Duration kTimeToRecord = std::chrono::minutes(10);
  if (is_set_ && in_sync_since_ && clock_.now() >= *in_sync_since_ + kTimeToRecord) {
    is_set_ = is_stored_ = false;
    static_cast<void>(static_cast<bool>(fs_.remove(path_)));  // If it stays, producers get new IDs once more.
  }
  // After an election that may have lost records, all other replicas are marked until they follow the new leader.
  const auto may_lack_records = [&](const metadata::PartitionImage& state) {
    return state.replicas.size() == 1 ? !has_everything && state.replicas.front() == self_
                                      : state.last_known_elr.get().size() + 1 >= state.replicas.size();
  };
  const auto is_in_sync = [&](const metadata::PartitionImage& state) {
    return state.leader != kNoBroker && state.isr.size() == state.replicas.size() && !may_lack_records(state);
  };
  const bool begins = std::ranges::any_of(topic->partitions, may_lack_records) && !is_set_.exchange(true);
  if (begins) kDoubtLog.warn("__transaction_state may have lost records, so transactional producers get new IDs", {});
  if (is_set_ && !is_stored_) {
    const Status stored = io::write_file_atomically(fs_, path_, "");
    is_stored_ = stored.has_value();
    if (!stored && begins)
      kDoubtLog.warn("cannot record that across a restart", {{"error", stored.error().to_string()}});
  }
  in_sync_since_ = std::all_of(topic->partitions.begin(), topic->partitions.end(), is_in_sync)
                       ? std::optional(in_sync_since_.value_or(clock_.now()))
                       : std::nullopt;
}

}  // namespace millrace::transactions

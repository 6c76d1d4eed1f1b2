#include <algorithm>

#include "broker/raft/node/entry_codec.h"
#include "broker/raft/node/log_check.h"
#include "broker/raft/node/logger.h"
#include "broker/raft/node/store.h"
#include "broker/raft/node/store_files.h"
#include "broker/raft/node/tail_rewrite.h"
#include "broker/storage/segment/segment_file.h"

namespace millrace::raft {
namespace {

constexpr size_t kReplayBytes = 1 << 20;  // of one read

constexpr std::string_view kRepairAdvice =
    "If a majority of the voters is running, move the whole data directory away, not only this part of it, and start "
    "the broker with an empty directory. The other brokers then fill it, unless the old directory has the last copy of "
    "a partition; they name such partitions. If this broker is the only voter, restore it from a backup";

// Returns whether the error is about the content of the files, and not about the disk.
bool is_about_content(Errc code) {
  return code == Errc::corrupt || code == Errc::malformed || code == Errc::unsupported_version;
}

}  // namespace

Error Store::unusable(std::string_view what) const {
  return {Errc::corrupt, options_.directory + ": " + std::string(what)};
}

Result<std::unique_ptr<Store>> Store::open(StoreOptions options) {
  std::unique_ptr<Store> store(new Store(std::move(options)));
  TRY(store->recover());
  return store;
}

Status Store::recover() {
  TRY(make_directory());
  TRY(remove_leftovers());
  TRY(finish_return());
  Status loaded = load();
  const bool has_vote = !exists_ || state_.vote_at > Index{} || state_.hard.term == Term{};
  const bool is_forgotten = !loaded && loaded.error().code == Errc::corrupt && !has_vote;
  if (is_forgotten) {
    kLog.error(
        "the metadata log on this broker is corrupt; fetching all of it again, because the broker is not a voter",
        {{"why", loaded.error().context}});
    TRY(forget_log());
    loaded = load();
  }
  if (!loaded && is_about_content(loaded.error().code)) {
    return Error{loaded.error().code, loaded.error().context + ". " + std::string(kRepairAdvice)};
  }
  TRY(loaded);
  TRY(flush_found());  // before the former log is deleted
  TRY(look_at_former_log());
  return recover_log(is_forgotten);
}

void Store::close_files() {
  log_.reset();
  MutexLock lock(mutex_);
  snapshot_.reset();
}

// Keeps term and vote: members with a newer configuration may ask this node for a vote, even if it knows of none. After
// a crash on the way, the damage or the front of the log is still there.
Status Store::forget_log() {
  close_files();
  TRY(save_state(Offset{0}));
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> entries, options_.fs->list(options_.directory));
  for (const io::DirectoryEntry& entry : entries) {
    const bool goes = is_of_present_log(entry) && entry.name != kBirthFile;
    if (goes) TRY(options_.fs->remove(path(entry.name)));
  }
  return options_.fs->flush_directory(options_.directory);
}

Status Store::load() {
  TRY(load_state());
  TRY(load_birth_file());
  TRY(load_snapshot());
  TRY_ASSIGN(const Offset proven, check_log(*options_.fs, options_.directory, state_.flushed));
  TRY(rewrite_tail(*options_.fs, options_.directory, proven));
  TRY(open_log());
  return replay();
}

// A birth file without a log was left by a start that a crash interrupted. It has no meaning.
Status Store::load_birth_file() {
  birth_ = {};
  auto loaded = load_birth(*options_.fs, path(kBirthFile));
  if (!loaded && loaded.error().code == Errc::not_found) return ok();
  if (!exists_) return options_.fs->remove(path(kBirthFile));
  TRY_ASSIGN(birth_, std::move(loaded));
  return ok();
}

// Whether this start has to continue alone with the log of this member.
bool Store::is_to_lead() const {
  const std::optional<Recovery>& recovery = options_.recovery;
  return recovery && recovery->from == options_.self.node && recovery->birth != birth_;
}

// The member that the others are to follow becomes the only voter, in a term that is new to it. The others set their
// logs aside. Each member is done once it has stored the new birth. A crash before that only repeats the work. If a
// recovery is called off before a member has an entry of the new log, the member goes back to its former log.
// `is_forgotten`: the log here was damaged and is empty now.
Status Store::recover_log(bool is_forgotten) {
  if (!options_.recovery) {
    return former_ && restored_->last == Index{0} && !is_forgotten ? take_former_log() : ok();
  }
  if (!exists_ || birth_ == options_.recovery->birth) return ok();
  if (!is_to_lead()) return follow_another_log();
  if (former_) TRY(take_former_log());
  if (restored_->last == Index{0}) return ok();  // it has no log that others could follow
  kLog.warn("continuing alone with the metadata log of this broker", {{"end", last()}});
  const Term term = state_.hard.term.next();
  TRY(save({term, std::nullopt}));
  const Configuration alone{options_.cluster, {options_.self}, {}};
  TRY(append(last(), {{term, EntryKind::configuration, alone.encode()}}));
  TRY(flush());
  TRY(keep_birth(options_.recovery->birth));
  return replay();
}

// If there is a former log, the log here is only a part of the one that this member followed before.
Status Store::follow_another_log() {
  if (restored_->last > Index{0} && !former_) {
    kLog.warn("setting the metadata log of this broker aside to follow the log of another broker",
              {{"broker", options_.recovery->from}, {"end", last()}});
    TRY(set_log_aside());
  }
  state_.vote_at = Index{};
  TRY(forget_log());
  TRY(keep_birth(options_.recovery->birth));
  TRY(load());
  return flush_found();
}

Status Store::make_directory() {
  TRY_ASSIGN(const bool present, options_.fs->exists(options_.directory));
  if (!present) TRY(options_.fs->create_directories(options_.directory));
  // The directory's name must be durable before its content counts, even if a crash came after its creation.
  return options_.fs->flush_directory(io::parent_path(options_.directory));
}

Status Store::remove_leftovers() {
  for (const std::string_view name : {kTakingFile, kReceivingFile}) {
    TRY_ASSIGN(const bool present, options_.fs->exists(path(name)));
    if (present) TRY(options_.fs->remove(path(name)));
  }
  return ok();
}

Status Store::load_state() {
  auto loaded = load_quorum_state(*options_.fs, path(kStateFile));
  state_.self = options_.self;
  if (!loaded && loaded.error().code == Errc::not_found) {
    if (!options_.has_taken_part) return ok();
    return unusable(std::string(kStateFile) + " is missing, and the data directory has been in use");
  }
  if (!loaded && loaded.error().code == Errc::io) return loaded.error();
  // A node that forgets its vote may vote twice.
  if (!loaded) return Error{loaded.error().code, path(kStateFile) + ": " + loaded.error().context};
  if (loaded->self != options_.self) {
    return Error{Errc::cluster_mismatch, path(kStateFile) + " is of node " + std::to_string(loaded->self.node.value()) +
                                             ", data directory " + loaded->self.directory.to_string() +
                                             ", not of node " + std::to_string(options_.self.node.value()) +
                                             ", data directory " + options_.self.directory.to_string()};
  }
  state_ = *loaded;
  exists_ = true;
  return ok();
}

Status Store::load_snapshot() {
  auto opened = SnapshotFile::open(*options_.fs, path(kSnapshotFile));
  if (!opened && opened.error().code == Errc::not_found) return ok();
  if (!opened) return opened.error();
  if (!exists_) return unusable("a snapshot without " + std::string(kStateFile));
  MutexLock lock(mutex_);
  snapshot_ = std::make_shared<const SnapshotFile>(*std::move(opened));
  return ok();
}

Status Store::open_log() {
  // All entries were verified. It is unknown whether they were flushed, so none of them counts as flushed yet.
  TRY_ASSIGN(log_, storage::Log::open(*options_.fs, {.directory = options_.directory,
                                                     .topic = "__cluster_metadata",
                                                     .partition = PartitionIndex{0},
                                                     .topic_id = {},
                                                     .config = metadata_log_config(options_.segment_bytes),
                                                     .clock = options_.clock}));
  if (exists_) return ok();
  if (last() > Index{1}) return unusable("a log without " + std::string(kStateFile));
  // A crash interrupted a bootstrap. No other node knows of it.
  if (last() == Index{1}) TRY(log_->start_over(Offset{0}));
  return ok();
}

// Finds the base of the log. The first entry here stands for those before it, unless the snapshot ends directly before
// it or the log has no earlier entries.
Status Store::find_base(Restored& restored) {
  const Index start{log_->log_start().value()};  // the entry before the first one here
  if (start == restored.snapshot.last.index) {
    restored.base = restored.snapshot.last;
    return ok();
  }
  if (start > restored.snapshot.last.index) {
    return unusable("the log begins after entry " + std::to_string(start.value()) + " and the snapshot ends at entry " +
                    std::to_string(restored.snapshot.last.index.value()));
  }
  if (start == Index{0} || start == last()) {
    restored.base = {start, Term{0}};  // an empty log before the snapshot's end starts over
    return ok();
  }
  TRY_ASSIGN(const std::vector<Entry> first, read(start.next(), start.next(), 1));
  restored.base = {start.next(), first.at(0).term};
  return ok();
}

Status Store::replay() {
  Restored restored;
  restored.hard = state_.hard;
  if (const auto snapshot = this->snapshot()) restored.snapshot = snapshot->meta();
  TRY(find_base(restored));
  restored.begin();
  Term at_snapshot = restored.base.index == restored.snapshot.last.index ? restored.base.term : Term{-1};
  while (restored.last < last()) {
    const Index next = restored.last.next();
    TRY_ASSIGN(const std::vector<Entry> entries, read(next, last(), kReplayBytes));
    if (entries.empty()) return unusable("no entry " + std::to_string(next.value()));
    for (const Entry& entry : entries) {
      if (const Status replayed = restored.replay(entry); !replayed) {
        return Error{replayed.error().code,
                     options_.directory + ": configuration in entry " + std::to_string(restored.last.value())};
      }
      if (restored.last == restored.snapshot.last.index) at_snapshot = entry.term;
    }
  }
  // A snapshot was installed, but the log that it replaces was not discarded yet: it is shorter, or differs.
  if (at_snapshot != restored.snapshot.last.term) {
    kLog.info("discarding a metadata log that the snapshot replaces",
              {{"snapshot", restored.snapshot.last.index}, {"end", restored.last}});
    TRY(discard_log(restored.snapshot.last.index));
    restored.terms.clear();
    restored.configurations.clear();
    restored.base = restored.snapshot.last;
    restored.begin();
  }
  restored_ = std::move(restored);
  return ok();
}

// After this, a power loss can neither remove what was found nor restore what was cut. An earlier process may have left
// truncations that were not flushed, even in segments that are empty now.
Status Store::flush_found() {
  TRY(flush());
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> entries, options_.fs->list(options_.directory));
  for (const io::DirectoryEntry& entry : entries) {
    if (!storage::parse_segment_name(entry.name, storage::kLogSuffix)) continue;
    TRY_ASSIGN(const std::unique_ptr<io::File> file, options_.fs->open(path(entry.name), io::OpenMode::read_write));
    TRY(file->flush());
  }
  return options_.fs->flush_directory(options_.directory);
}

}  // namespace millrace::raft

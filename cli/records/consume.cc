#include "cli/records/consume.h"

#include <algorithm>
#include <ostream>
#include <set>

#include "broker/kafka_client/groups/member.h"
#include "cli/output/text.h"
#include "cli/records/record_output.h"

namespace millrace::cli {

namespace {

constexpr Duration kPatience = std::chrono::milliseconds(500);
constexpr Duration kCommitInterval = std::chrono::seconds(5);
constexpr Duration kTopicsInterval = std::chrono::seconds(10);  // between looks for new partitions
constexpr Timestamp kLateRecordsMs = 1000;                      // from a record's timestamp to its arrival

class Consumption {
 public:
  Consumption(Session& session, const ConsumeRequest& request, const AppendRecord& append)
      : session_(session), request_(request), output_(session.world(), append) {}

  ConsumeOutcome run() {
    Status done = request_.group.empty() ? read_directly() : read_as_member();
    if (done) done = write();
    return output_.outcome(done, is_idle_);
  }

 private:
  // Waits for missing topics if the request says so.
  Result<kafka_client::ClusterView> view_topics() {
    const TimePoint begin = session_.world().clock.now();
    for (;;) {
      Result<kafka_client::ClusterView> seen =
          session_.cluster().view_existing(request_.topics, request_.waits_for_topics);
      if (seen || !request_.waits_for_topics || seen.error().code != Errc::unknown_topic_or_partition) return seen;
      if (request_.idle && session_.world().clock.now() - begin >= *request_.idle) return seen;
      TRY(session_.cluster().transport().waiter->pause());
    }
  }

  Result<std::vector<kafka_client::TopicPartition>> wanted_partitions() {
    TRY_ASSIGN(const kafka_client::ClusterView seen, view_topics());
    note_new(seen);
    std::vector<kafka_client::TopicPartition> partitions;
    for (const admin::TopicDescription& topic : seen.topics) {
      for (const int32_t index : request_.partitions) {
        if (index < topic.partition_count()) continue;
        return Error{Errc::invalid_argument, "topic " + topic.name + " has no partition " + std::to_string(index) +
                                                 ", only 0 to " + std::to_string(topic.partition_count() - 1)};
      }
      for (const auto& partition : topic.partitions) {
        const auto& only = request_.partitions;
        if (only.empty() || std::find(only.begin(), only.end(), partition.index.value()) != only.end()) {
          partitions.push_back({topic.name, partition.index});
        }
      }
    }
    return partitions;
  }

  // Returns the partitions that were not there when this was last called.
  std::vector<kafka_client::TopicPartition> note_new(const kafka_client::ClusterView& seen) {
    look_at_ = session_.world().clock.now() + kTopicsInterval;
    std::vector<kafka_client::TopicPartition> added;
    for (const admin::TopicDescription& topic : seen.topics) {
      for (const auto& partition : topic.partitions) {
        const kafka_client::TopicPartition one{topic.name, partition.index};
        if (known_.insert(one).second) added.push_back(one);
      }
    }
    return added;
  }

  // Partitions that the topics got while they were read.
  Result<std::vector<kafka_client::TopicPartition>> look_for_new() {
    std::vector<kafka_client::TopicPartition> none;
    if (!request_.follows || !request_.partitions.empty() || session_.world().clock.now() < look_at_) return none;
    const Result<kafka_client::ClusterView> seen = session_.cluster().view(request_.topics);
    if (seen) return note_new(*seen);
    if (seen.error().code == Errc::shutting_down) return seen.error();
    return none;  // the fetcher notices if the cluster stays away
  }

  Result<std::map<kafka_client::TopicPartition, kafka_client::Fetcher::Range>> ranges(
      const std::vector<kafka_client::TopicPartition>& partitions, const kafka_client::Positions& committed) {
    TRY_ASSIGN(const auto bounds, bounds_of(session_.cluster(), partitions, request_.isolation));
    TRY_ASSIGN(const kafka_client::Positions begins, offsets_at(session_.cluster(), request_.from, bounds));
    const Position until = request_.until && !request_.follows ? *request_.until : Position{Position::Kind::end};
    TRY_ASSIGN(const kafka_client::Positions ends, offsets_at(session_.cluster(), until, bounds));
    stops_.clear();
    std::map<kafka_client::TopicPartition, kafka_client::Fetcher::Range> result;
    for (const auto& [partition, begin] : begins) {
      const auto known = committed.find(partition);
      const Offset first = new_.contains(partition) ? bounds.at(partition).begin : begin;
      result[partition] = {.begin = known == committed.end() ? first : known->second, .end = std::nullopt};
      if (!request_.follows) result[partition].end = ends.at(partition);
    }
    return result;
  }

  bool has_enough() const { return request_.count && output_.added() >= *request_.count; }

  bool waits_for_time() const { return request_.follows && request_.until; }

  // A partition stops at its first record from the time `until` on.
  bool is_after_stop(const kafka_client::ReadRecord& record) {
    if (!waits_for_time()) return false;
    const auto stop = stops_.find(record.partition);
    if (stop != stops_.end() && record.offset >= stop->second) return true;
    if (record.timestamp < request_.until->value) return false;
    stops_.insert_or_assign(record.partition, record.offset);
    return true;
  }

  // Once that time has come, the other partitions stop at their current ends.
  Result<bool> has_stopped(const kafka_client::Fetcher& fetcher) {
    if (!waits_for_time() || session_.world().clock.wall_ms() < request_.until->value + kLateRecordsMs) return false;
    const kafka_client::Positions positions = fetcher.positions();
    std::vector<kafka_client::TopicPartition> open;
    for (const auto& [partition, position] : positions) {
      if (!stops_.contains(partition)) open.push_back(partition);
    }
    TRY_ASSIGN(const auto bounds, bounds_of(session_.cluster(), open, request_.isolation));
    for (const auto& [partition, within] : bounds) stops_.emplace(partition, within.end);
    return std::all_of(positions.begin(), positions.end(),
                       [&](const auto& one) { return one.second >= stops_.at(one.first); });
  }

  // Reads once. Returns whether to go on.
  Result<bool> read_some(kafka_client::Fetcher& fetcher) {
    // A member of a group may have no partition for the time being.
    if (has_enough() || (!request_.follows && fetcher.is_at_end())) return false;
    if (session_.is_interrupted()) return Error{Errc::shutting_down, ""};  // also while records never stop
    TRY_ASSIGN(const bool is_over, has_stopped(fetcher));
    if (is_over) return false;
    const Duration patience = request_.idle ? std::min(kPatience, *request_.idle) : kPatience;
    if (!last_record_at_) last_record_at_ = session_.world().clock.now();
    TRY_ASSIGN(const bool had_records, fetcher.read(patience, [this](const kafka_client::ReadRecord& record) {
      if (!is_after_stop(record)) output_.add(record);
      return !has_enough() && (!output_.is_full() || write());
    }));
    for (const std::string& gap : fetcher.take_gaps()) session_.world().err << "millrace: " << gap << std::endl;
    TRY(write());
    const TimePoint now = session_.world().clock.now();
    if (had_records) last_record_at_ = now;
    is_idle_ = request_.idle && now - *last_record_at_ >= *request_.idle;
    return !is_idle_;
  }

  Status read_directly() {
    TRY_ASSIGN(const std::vector<kafka_client::TopicPartition> partitions, wanted_partitions());
    TRY_ASSIGN(const auto all, ranges(partitions, {}));
    kafka_client::Fetcher fetcher(session_.cluster(), all, request_.isolation);
    for (;;) {
      TRY_ASSIGN(const bool goes_on, read_some(fetcher));
      if (!goes_on) return ok();
      TRY_ASSIGN(const std::vector<kafka_client::TopicPartition> added, look_for_new());
      for (const kafka_client::TopicPartition& one : added) fetcher.add(one, {.begin = Offset(0), .end = std::nullopt});
    }
  }

  Status read_as_member() {
    TRY(view_topics());
    kafka_client::Member member(session_.cluster(), request_.group, request_.topics);
    member_ = &member;
    Result<bool> again = true;
    while (again && *again) again = read_generation(member);
    session_.finish();
    member_ = nullptr;
    member.leave();
    return again ? ok() : Status(again.error());
  }

  // Reads the partitions of this member until the group distributes them anew; then returns true.
  Result<bool> read_generation(kafka_client::Member& member) {
    TRY_ASSIGN(const std::vector<kafka_client::TopicPartition> partitions, member.join());
    TRY_ASSIGN(const kafka_client::Positions committed,
               kafka_client::committed_offsets(session_.cluster(), request_.group, kafka_client::Outage::is_retried));
    TRY_ASSIGN(const kafka_client::ClusterView seen, session_.cluster().view(request_.topics));
    note_new(seen);
    TRY_ASSIGN(const auto all, ranges(partitions, committed));
    kafka_client::Fetcher fetcher(session_.cluster(), all, request_.isolation);
    // A partition without a committed offset would begin at a later end after the next distribution.
    TRY(member.commit(fetcher.positions()));
    Result<bool> ended = read_while_member(member, fetcher);
    session_.finish();
    const Status committed_now = write() ? commit(member, fetcher) : ok();
    TRY(ended);
    TRY(committed_now);
    return ended;
  }

  Result<bool> read_while_member(kafka_client::Member& member, kafka_client::Fetcher& fetcher) {
    TimePoint commit_at = session_.world().clock.now() + kCommitInterval;
    for (;;) {
      TRY_ASSIGN(const bool stays, member.stay());
      if (!stays) return true;
      TRY_ASSIGN(const bool goes_on, read_some(fetcher));
      if (!goes_on) return false;
      // The group distributes new partitions when its leader joins again.
      TRY_ASSIGN(const std::vector<kafka_client::TopicPartition> added, look_for_new());
      new_.insert(added.begin(), added.end());
      if (!added.empty()) return true;
      if (session_.world().clock.now() < commit_at) continue;
      TRY(commit(member, fetcher));
      commit_at = session_.world().clock.now() + kCommitInterval;
    }
  }

  Status commit(kafka_client::Member& member, const kafka_client::Fetcher& fetcher) {
    kafka_client::Positions positions = fetcher.positions();
    for (const auto& [partition, stop] : stops_) positions[partition] = std::min(positions[partition], stop);
    TRY(member.commit(positions));
    if (member.was_commit_late()) {
      session_.world().err << "millrace: group " << printable(request_.group)
                           << " has distributed its partitions anew before the last records were committed; they "
                              "will be read again"
                           << std::endl;
    }
    return ok();
  }

  // A slow reader may block the output for longer than the member's session. The next call of stay() after the write
  // finds again what these calls have found.
  Status write() {
    if (member_ == nullptr) return output_.write(nullptr);
    return output_.write([this] { static_cast<void>(member_->stay().has_value()); });
  }

  Session& session_;
  const ConsumeRequest& request_;
  RecordOutput output_;
  kafka_client::Member* member_ = nullptr;  // while it reads for a group
  kafka_client::Positions stops_;           // while it follows until a time
  bool is_idle_ = false;
  std::optional<TimePoint> last_record_at_;
  std::set<kafka_client::TopicPartition> known_;  // partitions of the topics
  std::set<kafka_client::TopicPartition> new_;  // those that a group had not distributed yet; read from their beginning
  TimePoint look_at_;                           // for more partitions
};

}  // namespace

std::optional<kafka_client::Isolation> isolation_named(std::string_view name) {
  if (name == "read_uncommitted") return kafka_client::Isolation::read_uncommitted;
  if (name == "read_committed") return kafka_client::Isolation::read_committed;
  return std::nullopt;
}

ConsumeOutcome consume(Session& session, const ConsumeRequest& request, const AppendRecord& append) {
  return Consumption(session, request, append).run();
}

}  // namespace millrace::cli

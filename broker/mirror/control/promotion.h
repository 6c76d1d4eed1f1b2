#pragma once

#include "broker/mirror/control/tasks.h"

namespace millrace::mirror {

using Ends = std::map<Uuid, std::vector<Offset>>;

Offset offset_in(const Ends& ends, const Uuid& topic, PartitionIndex index);
void add_bounded(std::vector<std::string>& lines, std::string line);
bool is_for_all(const Request& request);

// The decisions of a promotion. They are pure, and only read what the watch has learned.

struct PromotionChoice {
  std::vector<const MirroredTopic*> topics;  // in the image
  std::vector<TopicStep> read_only;          // that end this stage
};
// Adds obstacles and warnings to the response. Errors: conflict, invalid_config.
Result<PromotionChoice> choose_promoted(const metadata::ClusterImage& image, const Watch& watch, const Request& request,
                                        const Selection& selection, Response& response);
// Returns why the partition has not reached `ends`, or is not close to the source if there are none; otherwise "".
std::string why_behind(const metadata::ClusterImage& image, const Watch& watch, const SourceView& view,
                       const PartitionId& id, const PartitionReport* report, const Ends* ends);
// Returns the warnings of a forced promotion for one partition.
std::vector<std::string> losses_of(const Watch& watch, const MirroredTopic& entry, PartitionIndex index,
                                   const PartitionReport* report, const Ends& ends);
// The groups that have an offset beyond the end of a log, and those that lack the source's last commit in the topics.
std::set<std::string> groups_beyond_ends(const std::vector<GroupHere>& groups, const Survey& survey);
std::set<std::string> groups_behind_source(const Watch& watch, std::vector<Uuid> topics);
// `message` is for the source.
TopicStep promoting(const MirroredTopic& entry, Timestamp now_ms, bool is_forced, MirroredTopic::Message message);
// The step holds only in the leader epochs of the survey. `switch_until_ms` is 0 unless the source refuses writes.
// Error: conflict.
Result<TopicStep> promoting_as_planned(const metadata::ClusterImage& image, const MirroredTopic& entry,
                                       const Survey& survey, Timestamp switch_until_ms, Timestamp now_ms);
// Where the copied records of a promoted topic end; nothing until that is final in all partitions.
std::optional<std::vector<Offset>> inherited_ends(const metadata::TopicImage& topic, const Survey& survey);

// One attempt to promote topics of a mirror. The promotion itself is one change of the metadata, so a crash leaves each
// topic either a copy or promoted. Only the request that the source refuse writes comes earlier, and it expires.
class Promotion {
 public:
  Promotion(Watch& watch, Request request, Selection selection)
      : watch_(watch),
        context_(watch.context),
        request_(std::move(request)),
        selection_(std::move(selection)),
        source_(context_) {
    watch_.is_promoting = true;
  }
  ~Promotion() { watch_.is_promoting = false; }
  Promotion(const Promotion&) = delete;
  Promotion& operator=(const Promotion&) = delete;

  Task<Result<Response>> run();

 private:
  using Message = MirroredTopic::Message;
  static constexpr Duration kPoll = std::chrono::milliseconds(100);

  void obstacle(std::string text) { add_bounded(response_.obstacles, std::move(text)); }
  // A source that is down now is asked later whether it can follow.
  bool may_be_millrace() const { return watch_.source_has_mirrors || !watch_.has_reached_source; }
  bool is_blocked() const { return !response_.obstacles.empty(); }
  // Calls visit(entry, index, report) for the partitions of the topics; the report may be null.
  template <class Visit>
  void for_each_partition(Visit visit) const {
    for (const MirroredTopic* const entry : topics_) {
      const auto count = static_cast<int32_t>(image_->find_topic(entry->id)->partitions.size());
      for (PartitionIndex index{0}; index.value() < count; index = index.next())
        visit(*entry, index, survey_->find(entry->id, index));
    }
  }

  // promotion.cc
  Task<Status> select();
  Status refresh();
  Task<Status> look_at_source(bool with_topics);
  Task<Done> name_misplaced_groups();
  Task<Status> commit(std::vector<TopicStep> steps);
  Task<Status> finish();

  // promotion_planned.cc
  Task<Status> plan();
  Task<Status> wait_for_copies(const Ends* ends);
  Task<Status> set_message(Message from, Message to);
  void name_closed_copies();
  Task<Status> make_source_read_only();
  Task<Done> name_open_transactions(const Ends* stable, const Ends* ends);
  Task<Result<Ends>> read_ends(Bound bound);
  Task<Result<bool>> stands_still(const Ends& ends);
  Task<Status> copy_last_offsets();
  Task<Status> copy_last_settings();
  Task<Status> reach_final_ends();
  Task<Done> take_back();

  // promotion_schemas.cc. The source must have had `ends` before these calls.
  Task<Status> bring_schemas(const Ends& ends);
  Task<Status> import_last_schemas(const Ends& ends, Duration patience);
  Task<Status> wait_for_schemas_topic();
  Task<Done> try_to_bring_schemas();
  void warn_of_schemas();

  // promotion_forced.cc
  Task<Result<Ends>> ask_once_more();
  Task<Status> force();

  Watch& watch_;
  const Context& context_;
  const Request request_;
  const Selection selection_;
  Source source_;
  SourceView view_;
  metadata::ImagePointer image_;
  std::vector<const MirroredTopic*> topics_;  // in image_
  std::vector<TopicStep> read_only_;          // that end this stage
  SurveyPointer survey_;
  Timestamp switch_until_ms_ = 0;  // set if the source is asked to refuse writes
  Response response_;
};

}  // namespace millrace::mirror

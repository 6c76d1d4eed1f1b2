#pragma once

#include <memory>

#include "broker/mirror/control/watch.h"

namespace millrace::mirror {

// Runs the recurring tasks of one mirror while this broker is the controller. Each of its loops has its own
// connections, so that a slow source delays neither the work within this cluster nor the requests of users.
class Driver {
 public:
  Driver(const Context& context, SettingsStore& settings, std::string mirror);

  const std::shared_ptr<Watch>& watch() const { return watch_; }  // requests may hold it beyond the driver's end
  void wake() { ++wakes_; }                                       // the loops begin their next rounds at once

 private:
  Task<Done> pause(TimePoint began, Duration at_least);
  Task<Done> follow_source();
  Task<Status> follow_source_once(Source& source, bool is_thorough);
  Task<Done> follow_offsets();
  Task<Done> maintain();
  Task<Status> store_notes();
  void measure();

  const std::shared_ptr<Watch> watch_;
  std::shared_ptr<const SourceView> view_;   // null while the source cannot be reached
  std::set<std::string> written_at_source_;  // promoted topics for which a write at the source was logged
  size_t topic_count_ = 0;
  uint64_t wakes_ = 0;
  io::TaskSet loops_;
};

// Whether the mirror has a reason to talk to its source.
bool needs_source(const metadata::ClusterImage& image, const std::string& mirror, Timestamp now_ms);
// Asks the source where the watched topics end.
Task<Done> sample_ends(Watch& watch, Source& source, const SourceView& view);

}  // namespace millrace::mirror

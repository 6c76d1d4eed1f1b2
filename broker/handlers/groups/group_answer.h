#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/groups/group_errc.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/protocol/error_code.h"
#include "broker/server/reply.h"

namespace millrace::server::handlers {

// Shared by the handlers of groups and offsets.

inline int16_t wire(coordinator::GroupErrc error) { return static_cast<int16_t>(error); }

// Whether the error concerns the coordinator, not the requested group or member.
inline bool is_coordinator_error(coordinator::GroupErrc error) {
  using coordinator::GroupErrc;
  return error == GroupErrc::coordinator_load_in_progress || error == GroupErrc::coordinator_not_available ||
         error == GroupErrc::not_coordinator || error == GroupErrc::invalid_group_id;
}

inline constexpr auto kGroupDenied =
    static_cast<coordinator::GroupErrc>(protocol::ErrorCode::group_authorization_failed);

// Returns an error message. Cuts a long id, because clients cannot read a text of more than 32,767 bytes.
inline std::string about_group(const std::string& id, const char* predicate) {
  constexpr size_t kQuotedBytesMax = 1'000;
  return "Group " + id.substr(0, kQuotedBytesMax) + " " + predicate;
}

// Kafka describes a group as often as a request names it. The limit keeps a small request from causing a huge answer.
inline constexpr size_t kDescriptionsOfGroupMax = 4;
inline void limit_repeats(std::vector<std::string>& ids, size_t times_max) {
  std::map<std::string, size_t> seen;
  std::erase_if(ids, [&](const std::string& id) { return ++seen[id] > times_max; });
}

// Allows a copyable callback to complete the reply.
template <class Response>
std::shared_ptr<Reply<Response>> share(Reply<Response> reply) {
  return std::make_shared<Reply<Response>>(std::move(reply));
}

// Collects `count` answers that arrive on any thread and in any order. Passes them on in the requested order after the
// last one.
template <class Answer>
class Gather : public std::enable_shared_from_this<Gather<Answer>> {
 public:
  using Whole = std::function<void(std::vector<Answer>)>;
  static void run(size_t count, const std::function<void(size_t index, std::function<void(Answer)> done)>& ask,
                  Whole whole) {
    if (count == 0) return whole({});
    auto gather = std::make_shared<Gather>(count, std::move(whole));
    for (size_t i = 0; i < count; ++i) {
      ask(i, [gather, i](Answer answer) { gather->add(i, std::move(answer)); });
    }
  }
  Gather(size_t count, Whole whole) : whole_(std::move(whole)), answers_(count), missing_(count) {}

 private:
  void add(size_t index, Answer answer) {
    std::vector<Answer> answers;
    {
      MutexLock lock(mutex_);
      answers_[index] = std::move(answer);
      if (--missing_ > 0) return;
      answers = std::move(answers_);
    }
    whole_(std::move(answers));
  }

  const Whole whole_;
  Mutex mutex_;  // no function is called while it is held
  std::vector<Answer> answers_ GUARDED_BY(mutex_);
  size_t missing_ GUARDED_BY(mutex_);
};

}  // namespace millrace::server::handlers

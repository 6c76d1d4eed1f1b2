#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "broker/io/disk_threads.h"
#include "broker/server/purgatory.h"
#include "broker/server/request_context.h"
#include "broker/server/services.h"

namespace millrace::server {

inline constexpr std::chrono::seconds kDiskWaitMax{10};  // well below the clients' request timeouts

// Runs `work`, which must own all that it uses, on a disk thread. Then calls `finish` on the request's loop with the
// result, or with nothing if the disk is too slow, the client has left or the broker stops.
template <class Work, class Finish>
void after_disk(Services& services, const RequestContext& context, Work work, Finish finish) {
  using Outcome = std::optional<std::invoke_result_t<Work&>>;
  struct Job {
    explicit Job(Work given) : work(std::move(given)) {}
    Work work;
    Outcome outcome;
    std::atomic<bool> is_done{false};
  };
  const auto job = std::make_shared<Job>(std::move(work));
  const WatchKey key = watch_key(job.get());
  if (!services.disk->is_full()) {
    services.disk->post(io::DiskThreads::Queue::requests,
                        [weak = std::weak_ptr(job), purgatory = services.purgatory, key] {
                          const std::shared_ptr<Job> wanted = weak.lock();
                          if (wanted == nullptr) return;
                          wanted->outcome.emplace(wanted->work());
                          wanted->is_done = true;
                          purgatory->wake(key);
                        });
  }
  services.purgatory->park({.loop = &context.loop(),
                            .ready = [job] { return job->is_done.load(); },
                            .finish = [job, finish = std::move(finish)](
                                          WakeReason) { finish(job->is_done ? std::move(job->outcome) : Outcome()); },
                            .client = watch_key(context.connection.get())},
                           {&key, 1}, services.clock->now() + kDiskWaitMax);
}

}  // namespace millrace::server

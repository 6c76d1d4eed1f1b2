#pragma once

#include <deque>
#include <functional>

#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/metadata/controller/controller.h"

namespace millrace::server {

// Assigns unique producer ids from blocks that the controller allocates to this broker, so that most requests need no
// call. A restart loses the rest of a block; no id is assigned twice. Thread-safe; runs callbacks without its lock.
class ProducerIds {
 public:
  using Taken = std::function<void(Result<ProducerId>)>;
  static constexpr size_t kWaitingMax = 100'000;

  ProducerIds(metadata::Controller& controller, BrokerId self) : controller_(controller), self_(self) {}

  // Returns an id at once while the block lasts, otherwise after the controller's answer, on its thread. Error:
  // overloaded if too many requests wait.
  void take(Taken taken);

 private:
  void got_block(Result<metadata::ProducerIdBlock> block);

  metadata::Controller& controller_;
  const BrokerId self_;
  Mutex mutex_;
  metadata::ProducerIdBlock block_ GUARDED_BY(mutex_);
  std::deque<Taken> waiting_ GUARDED_BY(mutex_);
  bool asked_ GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::server

#pragma once

#include <memory>
#include <utility>

#include "operator/controller/engine/engine.h"
#include "operator/local/store.h"

namespace millrace::controller {

struct Outcome {
  bool did_steps = false;  // The resource is due again at once.
  std::chrono::milliseconds check_again{0};
};

// An engine that reconciles only what the test asks for. Its watches begin with the first reconciliation.
class Reconciler {
 public:
  Reconciler(local::Store& store, EngineOptions options) : store_(store), options_(std::move(options)) {}

  Result<Outcome> reconcile(const kube::ObjectKey& key, bool has_news = true) {
    if (!engine_) {
      TRY_ASSIGN(engine_, Engine::create(options_));
    }
    TRY(store_.pump());
    TRY_ASSIGN(const auto next, engine_->reconcile(key, has_news));
    return Outcome{next == std::chrono::milliseconds::zero(), next.value_or(plan::kResync)};
  }

 private:
  local::Store& store_;
  const EngineOptions options_;
  std::unique_ptr<Engine> engine_;
};

}  // namespace millrace::controller

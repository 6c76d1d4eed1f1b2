#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "operator/kube/client.h"

namespace millrace::app {

// Forwards calls to another client, which must outlive it. After freeze(), writes fail with shutting_down. Thread-safe.
class FreezableClient final : public kube::Client {
 public:
  using Object = kube::Object;
  using Key = kube::ObjectKey;

  explicit FreezableClient(kube::Client& below) : below_(below) {}
  void freeze() { is_frozen_ = true; }

  Result<Object> get(const Key& key) override { return below_.get(key); }
  Result<std::vector<Object>> list(std::string_view kind, std::string_view name_space,
                                   const kube::Labels& selector) override {
    return below_.list(kind, name_space, selector);
  }
  Status for_each(std::string_view kind, std::string_view name_space, const Visitor& visit) override {
    return below_.for_each(kind, name_space, visit);
  }
  Result<std::vector<Object>> events_about(const Key& key) override { return below_.events_about(key); }
  Result<std::unique_ptr<kube::Watch>> watch(const kube::WatchScope& scope,
                                             std::function<void(const kube::WatchEvent&)> handler) override {
    return below_.watch(scope, std::move(handler));
  }

  Result<Object> create(const Object& object) override { return is_frozen_ ? refusal() : below_.create(object); }
  Result<Object> update(const Object& object) override { return is_frozen_ ? refusal() : below_.update(object); }
  Result<Object> update_status(const Object& object) override {
    return is_frozen_ ? refusal() : below_.update_status(object);
  }
  Status scale(const Object& object, int32_t replicas) override {
    return is_frozen_ ? refusal() : below_.scale(object, replicas);
  }
  Result<Object> apply(const Object& object, std::string_view manager) override {
    return is_frozen_ ? refusal() : below_.apply(object, manager);
  }
  Status remove_with(const Key& key, const kube::Removal& how) override {
    return is_frozen_ ? refusal() : below_.remove_with(key, how);
  }
  Status evict(const Key& pod, std::string_view uid) override {
    return is_frozen_ ? refusal() : below_.evict(pod, uid);
  }

 private:
  static Error refusal() { return {Errc::shutting_down, "the operator is stopping"}; }

  kube::Client& below_;
  std::atomic<bool> is_frozen_ = false;
};

}  // namespace millrace::app

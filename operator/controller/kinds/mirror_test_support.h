#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "broker/protocol/error_code.h"
#include "broker/protocol/mirror_api.h"
#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/desired/secret.h"

namespace millrace::controller {

// The brokers manage one mirror, whose source has the topic payments. They also list `others_`.
struct MirrorPassTest : ReconcilerTest {
  using ErrorCode = protocol::ErrorCode;
  using MirrorAction = protocol::MirrorAction;
  using Request = protocol::ManageMirrorsRequest;
  using Response = protocol::ManageMirrorsResponse;

  MirrorPassTest() {
    kafka_.on_mirrors([this](const Request& request) { return answer(request); });
    apply(cluster());
    settle();
  }

  Result<Response> answer(const Request& request) {
    const auto action = static_cast<MirrorAction>(request.action);
    Response response;
    if (action == MirrorAction::list) {
      ++lists_;
      response.mirrors = others_;
      if (mirror_) response.mirrors.push_back(*mirror_);
      if (after_list_) std::exchange(after_list_, nullptr)();
      return response;
    }
    calls_.push_back(request);
    const bool is_in_use = action == MirrorAction::remove && mirror_->state != "Promoted";
    response.error_code = static_cast<int16_t>(is_in_use ? ErrorCode::policy_violation : error_);
    if (response.error_code != 0) return response;
    if (action == MirrorAction::put) store(request);
    if (action == MirrorAction::pause || action == MirrorAction::resume) {
      set_state(action == MirrorAction::pause ? "Paused" : "Copying");
      if (request.force) mirror_->owner.clear();
    }
    if (action == MirrorAction::remove) mirror_.reset();
    if (action != MirrorAction::promote) return response;
    if (!request.force) response.obstacles = obstacles_;
    if (response.obstacles.empty()) set_state("Promoted");
    if (after_promotion_) TRY(after_promotion_());
    return response;
  }
  void store(const Request& request) {
    if (!mirror_) {
      mirror_.emplace().topics.emplace_back().name = "payments";
      mirror_->knows_topics = true;
      set_state("Copying");
    }
    mirror_->name = request.name;
    mirror_->owner = request.owner;
    mirror_->properties.clear();
    for (const auto& one : request.properties) mirror_->properties.push_back({one.name, one.value});
  }
  void set_state(const char* state) { mirror_->state = mirror_->topics.at(0).state = state; }
  int64_t count(MirrorAction action) const {
    return std::ranges::count(calls_, static_cast<int8_t>(action), &Request::action);
  }

  void specify(const std::string& more, const std::string& source = "") {
    apply("apiVersion: millrace.dev/v1alpha1\nkind: KafkaMirror\nmetadata: {name: old, namespace: " + key_.name_space +
          "}\nspec: {clusterRef: {name: orders, namespace: default}, source: {bootstrapServers: 'old:9092', " + source +
          "}, topics: {pattern: 'pay.*'}, " + more + "}");
  }
  std::string put(const std::string& more = "", const std::string& source = "") {
    specify(more, source);
    return pass();
  }
  void reconcile() {
    clock_.advance(std::chrono::seconds(10));
    static_cast<void>(reconciler_->reconcile(key_));
  }
  std::string pass() {
    reconcile();
    return state(key_.kind, key_.name, key_.name_space);
  }
  std::string remove() {
    EXPECT_TRUE(store_->remove(key_, ""));
    return pass();
  }
  std::string pass_topic() {
    clock_.advance(MirrorViews::kKept);
    EXPECT_TRUE(reconciler_->reconcile({"KafkaTopic", "default", "payments"}));
    const auto object = store_->get({"KafkaTopic", "default", "payments"});
    return object ? object->condition("Ready")->value("reason", "") : "gone";
  }
  void put_secret(const std::string& name_space, const std::string& password) {
    const desired::SecretData data{{"username", "mover"}, {"password", password}};
    ASSERT_TRUE(store_->apply(desired::secret({{"name", "login"}, {"namespace", name_space}}, data), "test"));
  }
  std::string phase() { return store_->get(key_)->text_at({"status", "promotion", "phase"}); }
  std::string condition(const char* type) {
    const kube::Object object = *store_->get(key_);
    return object.condition(type) == nullptr ? "" : object.condition(type)->dump();
  }

  kube::ObjectKey key_{"KafkaMirror", "default", "old"};
  std::optional<plan::MirrorReport> mirror_;
  std::vector<plan::MirrorReport> others_;
  std::vector<Request> calls_;
  std::vector<std::string> obstacles_;
  ErrorCode error_ = ErrorCode::none;
  std::function<Status()> after_promotion_;
  std::function<void()> after_list_;  // runs once
  int lists_ = 0;
};

}  // namespace millrace::controller

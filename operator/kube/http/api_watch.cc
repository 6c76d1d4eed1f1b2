#include "operator/kube/http/api_watch.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/url.h"
#include "operator/kube/http/answers.h"
#include "operator/kube/http/api_client.h"
#include "operator/kube/http/logger.h"

namespace millrace::kube::http {

using kube::Change;
using kube::Json;
using kube::Object;

namespace {

constexpr int kGone = 410;

}  // namespace

ApiWatch::ApiWatch(Http& http, ApiMetrics& metrics, Begin begin, std::function<void(const kube::WatchEvent&)> handler)
    : stream_(http, std::chrono::seconds(kSecondsMax) + Http::kCallTimeout),
      metrics_(metrics),
      begin_(std::move(begin)),
      handler_(std::move(handler)),
      at_(begin_.resource_version),
      thread_([this] { run(); }) {}

ApiWatch::~ApiWatch() {
  {
    const MutexLock lock(mutex_);
    is_over_ = true;
    ended_.notify_all();
  }
  stream_.stop();
  thread_.join();
}

void ApiWatch::run() {
  for (std::string& text : std::exchange(begin_.objects, {})) {
    handler_({Change::added, Object(Json::parse(std::exchange(text, {})))});
  }
  for (;;) {
    {
      const MutexLock lock(mutex_);
      if (is_over_) return;
    }
    if (!follow()) {
      metrics_.watches_lost.add();
      return handler_({Change::lost, Object()});
    }
    metrics_.watches_resumed.add();
  }
}

bool ApiWatch::follow() {
  buffer_.clear();
  has_heard_ = has_failed_ = false;
  const std::string target = begin_.target +
                             "&watch=1&allowWatchBookmarks=true&resourceVersion=" + percent_encoded(at_) +
                             "&timeoutSeconds=" + std::to_string(kSecondsMax);
  const Result<HttpAnswer> answer = stream_.get(target, [this](std::string_view piece) {
    buffer_ += piece;
    return read_events();
  });
  if (is_lost_ || (answer && answer->status == kGone)) return false;
  if (answer && answer->status == 200 && !has_failed_) {
    if (!has_heard_) pause(kEmptyRetryMax);  // some proxies end every response at once
    return true;
  }
  const std::string why = answer ? "HTTP status " + std::to_string(answer->status) : answer.error().to_string();
  if (!has_failed_ && (answer || answer.error().code != Errc::shutting_down)) {
    kLog.info("watch interrupted", {{"kind", begin_.kind->name}, {"why", why}});
  }
  if (answer && answer->retry_after) retry_.raise_to(*answer->retry_after);
  pause(kRetryMax);
  return true;
}

bool ApiWatch::read_events() {
  size_t begin = 0;
  for (size_t end = buffer_.find('\n'); end != std::string::npos; end = buffer_.find('\n', begin)) {
    if (!on_line(std::string_view(buffer_).substr(begin, end - begin))) return false;
    begin = end + 1;
  }
  buffer_.erase(0, begin);
  is_lost_ = buffer_.size() > kEventBytesMax;
  return !is_lost_;
}

bool ApiWatch::on_line(std::string_view line) {
  Json event = Json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (!event.is_object() || !event.contains("object") || !event["object"].is_object()) {
    kLog.warn("watch received an invalid event", {{"kind", begin_.kind->name}});
    return false;
  }
  const std::string type = event.value("type", "");
  const Object object = trimmed(std::move(event["object"]));
  if (type == "ERROR") {
    is_lost_ = object.number_at({"code"}) == kGone;
    has_failed_ = true;
    if (!is_lost_)
      kLog.info("the API server ended a watch", {{"kind", begin_.kind->name}, {"why", object.text_at({"message"})}});
    return false;
  }
  at_ = object.resource_version();
  retry_.reset();
  has_heard_ = true;
  if (type == "BOOKMARK") return true;
  handler_({type == "ADDED" ? Change::added : type == "DELETED" ? Change::deleted : Change::modified, object});
  return true;
}

void ApiWatch::pause(Duration max) {
  const MutexLock lock(mutex_);
  const Duration time = std::min(retry_.next(), max);
  if (!is_over_) ended_.wait_for(mutex_, time);
}

}  // namespace millrace::kube::http

#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "broker/base/backoff.h"
#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/kube/client.h"
#include "operator/kube/http/http.h"

namespace millrace::kube::http {

struct ApiMetrics;

// A watch with its own thread and connection. When the connection ends, the watch continues after the last event or
// bookmark. The pause between attempts grows while they fail. The watch is `lost` only if the server no longer has the
// events after that point.
class ApiWatch final : public kube::Watch {
 public:
  static constexpr Duration kRetryMin = std::chrono::milliseconds(100);
  static constexpr Duration kRetryMax = std::chrono::seconds(30);
  static constexpr Duration kEmptyRetryMax = std::chrono::seconds(1);  // after connections that end without an event
  static constexpr int kSecondsMax = 290;              // duration of one connection; the server then ends it regularly
  static constexpr size_t kEventBytesMax = 16u << 20;  // etcd's default limit for objects is 1.5 MiB

  struct Begin {
    const kube::Kind* kind = nullptr;
    std::string target;                // path and query of the list
    std::vector<std::string> objects;  // reported as added; as JSON text, which takes a fraction of the memory
    std::string resource_version;      // resource version of `objects`
  };
  // `http` and `metrics` must outlive this object.
  ApiWatch(Http& http, ApiMetrics& metrics, Begin begin, std::function<void(const kube::WatchEvent&)> handler);
  ~ApiWatch() override;

 private:
  void run();
  bool follow();  // handles one connection, and returns false if the watch is lost
  // Handles the complete lines in `buffer_`. Returns false if the watch is lost or if the server reported an error.
  bool read_events();
  bool on_line(std::string_view line);
  void pause(Duration max);

  Http::Stream stream_;
  ApiMetrics& metrics_;
  Begin begin_;
  const std::function<void(const kube::WatchEvent&)> handler_;
  // Used only by the watch's thread:
  std::string at_;  // resource version
  std::string buffer_;
  bool is_lost_ = false;
  bool has_heard_ = false;   // an event or bookmark, on this connection
  bool has_failed_ = false;  // the server reported an error on this connection
  Backoff retry_{kRetryMin, kRetryMax};

  Mutex mutex_;  // a leaf
  Condition ended_;
  bool is_over_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace millrace::kube::http

#include <atomic>
#include <chrono>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>

#include <gtest/gtest.h>
#include <httplib.h>

#include "broker/io/posix/posix_file_system.h"
#include "broker/io/posix/real_clock.h"
#include "operator/app/operator_runtime.h"
#include "operator/kube/http/api_client.h"

namespace millrace::app {
namespace {

using Selectors = std::set<std::string>;

// An API server whose only object is a topic. It is slow to say that its cluster is missing. It records the requests.
class ApiRequestsTest : public testing::Test {
 protected:
  ApiRequestsTest() {
    server_.new_task_queue = [] { return new httplib::ThreadPool(kWatchesMax); };
    server_.Get(".*", [this](const httplib::Request& request, httplib::Response& response) {
      const bool is_watch = request.has_param("watch");
      {
        const MutexLock lock(mutex_);
        const std::string resource = request.path.substr(request.path.rfind('/') + 1);
        selectors_[resource + (is_watch ? " watch" : " list")].insert(request.get_param_value("labelSelector"));
        changed_.notify_all();
      }
      if (is_watch) return wait_for_end();
      if (request.path.ends_with("/kafkaclusters/absent")) {
        wait_for_end_until(clock_.now() + std::chrono::seconds(1));
        response.status = 404;
      } else {
        const std::string items = request.path.ends_with("/kafkatopics") ? kTopic : "";
        response.set_content(R"({"metadata":{"resourceVersion":"1"},"items":[)" + items + "]}", "application/json");
      }
    });
    server_.set_pre_routing_handler([this](const httplib::Request& request, httplib::Response&) {
      if (request.method != "GET") ++writes_;
      return httplib::Server::HandlerResponse::Unhandled;
    });
    const int port = server_.bind_to_any_port("127.0.0.1");
    thread_ = std::thread([this] { server_.listen_after_bind(); });
    while (!server_.is_running()) std::this_thread::yield();
    api_ = std::make_unique<kube::http::ApiClient>(kube::http::ApiClientOptions{
        .access = {.host = "127.0.0.1", .port = static_cast<uint16_t>(port), .is_tls = false},
        .fs = &fs_,
        .clock = &clock_,
        .run_plugin = {}});
  }
  ~ApiRequestsTest() override {
    {
      const MutexLock lock(mutex_);
      is_over_ = true;
      changed_.notify_all();
    }
    api_.reset();  // the server waits for its connection
    server_.stop();
    thread_.join();
  }
  void wait_for_end() {
    const MutexLock lock(mutex_);
    while (!is_over_) changed_.wait(mutex_);
  }
  void wait_for_end_until(TimePoint deadline) {
    const MutexLock lock(mutex_);
    while (!is_over_ && clock_.now() < deadline) changed_.wait_for(mutex_, deadline - clock_.now());
  }
  // The label selectors of all such requests; waits until there are `count` different ones.
  Selectors selectors_of(const std::string& request, size_t count) {
    const MutexLock lock(mutex_);
    while (selectors_[request].size() < count) changed_.wait(mutex_);
    return selectors_.at(request);
  }

  static constexpr size_t kWatchesMax = 24;  // each occupies a thread of the server
  static constexpr const char* kTopic = R"({"apiVersion":"millrace.dev/v1alpha1","kind":"KafkaTopic",
      "metadata":{"namespace":"shop","name":"slow","uid":"1","resourceVersion":"1","generation":1},
      "spec":{"clusterRef":{"name":"absent"}}})";

  std::atomic<int> writes_ = 0;
  io::posix::PosixFileSystem fs_;
  io::posix::RealClock clock_;
  httplib::Server server_;
  std::thread thread_;
  Mutex mutex_;
  Condition changed_;
  bool is_over_ GUARDED_BY(mutex_) = false;
  std::map<std::string, Selectors> selectors_ GUARDED_BY(mutex_);
  std::unique_ptr<kube::http::ApiClient> api_;
};

TEST_F(ApiRequestsTest, the_operator_asks_for_no_pods_and_config_maps_of_others) {
  auto runtime =
      OperatorRuntime::start({.kube = api_.get(), .clock = &clock_, .defaults = {.version = "1"}, .name_spaces = {}});
  ASSERT_TRUE(runtime.has_value()) << runtime.error().to_string();
  for (const std::string resource : {"pods", "services", "configmaps", "statefulsets", "poddisruptionbudgets"}) {
    Selectors wanted{"millrace.dev/cluster"};
    if (resource == "pods") wanted.insert("millrace.dev/connect");
    EXPECT_EQ(selectors_of(resource + " list", wanted.size()), wanted) << resource;
    EXPECT_EQ(selectors_of(resource + " watch", wanted.size()), wanted) << resource;
  }
  EXPECT_EQ(selectors_of("kafkaclusters watch", 1), Selectors{""}) << "users label them as they like";
}

TEST_F(ApiRequestsTest, a_pass_that_a_stop_interrupts_writes_nothing) {
  auto runtime =
      OperatorRuntime::start({.kube = api_.get(), .clock = &clock_, .defaults = {.version = "1"}, .name_spaces = {}});
  ASSERT_TRUE(runtime.has_value()) << runtime.error().to_string();
  selectors_of("absent list", 1);
  runtime->reset();
  EXPECT_EQ(writes_.load(), 0);
}

}  // namespace
}  // namespace millrace::app

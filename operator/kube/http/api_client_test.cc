#include "operator/kube/http/api_client.h"

#include <deque>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>

#include <gtest/gtest.h>
#include <httplib.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "operator/kube/http/certificates_test_support.h"
#include "operator/kube/time.h"

namespace millrace::kube::http {
namespace {

using kube::Json;
using kube::Object;

constexpr const char* kTopics = "/apis/millrace.dev/v1alpha1/namespaces/shop/kafkatopics";

Json topic(const std::string& name, const std::string& version) {
  return {{"metadata",
           {{"name", name}, {"namespace", "shop"}, {"resourceVersion", version}, {"managedFields", Json::array({1})}}}};
}
std::string event(const std::string& type, const Json& object) {
  return Json{{"type", type}, {"object", object}}.dump() + "\n";
}

// An API server that sends prepared answers in order and records the requests.
class ApiClientTest : public testing::Test {
 protected:
  struct Said {
    int status = 200;
    std::string body;
    size_t piece = 1 << 20;   // bytes per chunk
    bool stays_open = false;  // keeps the response open until the server stops
    std::string retry_after{};
  };
  struct Asked {
    std::string method, path, query, body, type, token, as;
    int port;  // of the client
  };

  ApiClientTest() {
    const auto answer = [this](const httplib::Request& request, httplib::Response& response) {
      tell(request, response);
    };
    server_.Get(".*", answer).Post(".*", answer).Put(".*", answer).Patch(".*", answer).Delete(".*", answer);
    port_ = server_.bind_to_any_port("127.0.0.1");
    thread_ = std::thread([this] { server_.listen_after_bind(); });
    while (!server_.is_running()) std::this_thread::yield();
    client_ = std::make_unique<ApiClient>(ApiClientOptions{
        .access = {.host = "127.0.0.1", .port = static_cast<uint16_t>(port_), .is_tls = false, .token_file = "/token"},
        .fs = &fs_,
        .clock = &clock_,
        .run_plugin = {}});
    EXPECT_TRUE(io::write_file_atomically(fs_, "/token", "old").has_value());
  }
  ~ApiClientTest() override {
    {
      const MutexLock lock(mutex_);
      is_over_ = true;
      changed_.notify_all();
    }
    client_.reset();
    server_.stop();
    thread_.join();
  }

  void tell(const httplib::Request& request, httplib::Response& response) {
    const MutexLock lock(mutex_);
    const size_t mark = request.target.find('?');
    asked_.push_back({request.method, request.path,
                      mark == std::string::npos ? std::string() : request.target.substr(mark + 1), request.body,
                      request.get_header_value("Content-Type"), request.get_header_value("Authorization"),
                      impersonation(request), request.remote_port});
    changed_.notify_all();
    if (says_.empty()) {
      response.status = 500;
      return;
    }
    const Said said = std::move(says_.front());
    says_.pop_front();
    response.status = said.status;
    if (!said.retry_after.empty()) response.set_header("Retry-After", said.retry_after);
    response.set_chunked_content_provider("application/json", [this, said](size_t offset, httplib::DataSink& sink) {
      if (offset < said.body.size())
        return sink.write(said.body.data() + offset, std::min(said.piece, said.body.size() - offset));
      if (said.stays_open) wait_for_end();
      sink.done();
      return true;
    });
  }
  static std::string impersonation(const httplib::Request& request) {
    std::string result;
    using Sorted = std::set<std::pair<std::string, std::string>>;  // the order of httplib differs between versions
    for (const auto& [name, value] : Sorted(request.headers.begin(), request.headers.end())) {
      if (name.starts_with("Impersonate-")) result.append(name).append("=").append(value).append(" ");
    }
    return result;
  }
  void wait_for_end() {
    const MutexLock lock(mutex_);
    while (!is_over_) changed_.wait(mutex_);
  }
  void say(Said said) {
    const MutexLock lock(mutex_);
    says_.push_back(std::move(said));
  }
  Asked asked(size_t number) {
    const MutexLock lock(mutex_);
    while (asked_.size() <= number) changed_.wait(mutex_);
    return asked_[number];
  }

  // Waits for `count` watch events, and returns all so far in the form "added a 1".
  std::vector<std::string> told(size_t count) {
    const MutexLock lock(mutex_);
    while (told_.size() < count) changed_.wait(mutex_);
    return told_;
  }
  std::unique_ptr<kube::Watch> watch() {
    Result<std::unique_ptr<kube::Watch>> made =
        client_->watch({.kind = "KafkaTopic", .name_space = "shop"}, [this](const kube::WatchEvent& event) {
          constexpr const char* kWords[] = {"added", "modified", "deleted", "lost"};
          const MutexLock lock(mutex_);
          told_.push_back(std::string(kWords[static_cast<size_t>(event.change)]) + " " + event.object.name() + " " +
                          event.object.resource_version());
          changed_.notify_all();
        });
    EXPECT_TRUE(made.has_value()) << made.error().to_string();
    return std::move(*made);
  }
  static std::string list(const std::vector<Json>& items, const std::string& version, const std::string& next = "") {
    return Json{
        {"kind", "KafkaTopicList"}, {"metadata", {{"resourceVersion", version}, {"continue", next}}}, {"items", items}}
        .dump();
  }

  io::sim::SimFileSystem fs_;
  io::sim::SimClock clock_;
  httplib::Server server_;
  int port_ = 0;
  std::thread thread_;
  Mutex mutex_;
  Condition changed_;
  bool is_over_ GUARDED_BY(mutex_) = false;
  std::deque<Said> says_ GUARDED_BY(mutex_);
  std::vector<Asked> asked_ GUARDED_BY(mutex_);
  std::vector<std::string> told_ GUARDED_BY(mutex_);
  std::unique_ptr<ApiClient> client_;
};

TEST_F(ApiClientTest, objects_are_asked_for_where_their_kind_lives) {
  say({.body = topic("a", "1").dump()});
  const Result<Object> got = client_->get({"KafkaTopic", "shop", "a"});
  ASSERT_TRUE(got.has_value()) << got.error().to_string();
  EXPECT_EQ(got->name(), "a");
  EXPECT_FALSE(got->has({"metadata", "managedFields"}));
  EXPECT_EQ(asked(0).path, std::string(kTopics) + "/a");
  EXPECT_EQ(asked(0).token, "Bearer old");
}

TEST_F(ApiClientTest, a_connection_is_used_again_unless_it_has_been_idle_for_long) {
  for (const Duration pause : {Duration(0), Duration(Http::kIdleTimeMax), Duration(2 * Http::kIdleTimeMax)}) {
    clock_.advance(pause);
    say({.body = topic("a", "1").dump()});
    ASSERT_TRUE(client_->get({"KafkaTopic", "shop", "a"}).has_value());
  }
  EXPECT_EQ(asked(1).port, asked(0).port);
  EXPECT_NE(asked(2).port, asked(1).port);
}

TEST_F(ApiClientTest, a_long_list_comes_in_pages_and_all_at_once_when_the_server_forgets_them) {
  say({.body = list({topic("a", "1")}, "9", "more/of it")});
  say({.status = 410, .body = R"({"kind":"Status","reason":"Expired","message":"too old"})"});
  say({.body = list({topic("a", "1"), topic("b", "2")}, "10")});
  const auto all = client_->list("KafkaTopic", "shop", {{"x", "y"}});
  ASSERT_TRUE(all.has_value()) << all.error().to_string();
  ASSERT_EQ(all->size(), 2u);
  EXPECT_EQ((*all)[1].kind(), "KafkaTopic") << "items of a list do not say it themselves";
  EXPECT_EQ(asked(0).query, "labelSelector=x%3Dy&limit=100");
  EXPECT_EQ(asked(1).query, "labelSelector=x%3Dy&limit=100&continue=more%2Fof%20it");
  EXPECT_EQ(asked(2).query, "labelSelector=x%3Dy&limit=0");
}

TEST_F(ApiClientTest, the_server_selects_the_events_of_an_object) {
  say({.body = list({}, "1")});
  ASSERT_TRUE(client_->events_about({"Pod", "shop", "a"}).has_value());
  EXPECT_EQ(asked(0).query, "fieldSelector=regarding.kind%3DPod%2Cregarding.name%3Da&limit=100");
}

TEST_F(ApiClientTest, writes_say_who_applies_and_which_object_is_meant) {
  Json object = topic("a", "1");
  object["kind"] = "KafkaTopic";
  for (int i = 0; i < 5; ++i) say({.body = object.dump()});
  ASSERT_TRUE(client_->apply(Object(object), "me").has_value());
  EXPECT_EQ(asked(0).method + " " + asked(0).query, "PATCH force=true&fieldManager=me");
  EXPECT_EQ(asked(0).type, "application/apply-patch+yaml");
  ASSERT_TRUE(client_->update_status(Object(object)).has_value());
  EXPECT_EQ(asked(1).method + " " + asked(1).path, "PUT " + std::string(kTopics) + "/a/status");
  ASSERT_TRUE(client_->create(Object(object)).has_value());
  EXPECT_EQ(asked(2).method + " " + asked(2).path, "POST " + std::string(kTopics));
  ASSERT_TRUE(client_->remove({"KafkaTopic", "shop", "a"}, "u1").has_value());
  EXPECT_EQ(Json::parse(asked(3).body)["preconditions"], Json({{"uid", "u1"}}));
  ASSERT_TRUE(client_->remove_with({"KafkaTopic", "shop", "a"}, {.uid = "u1", .version = "7"}).has_value());
  EXPECT_EQ(Json::parse(asked(4).body)["preconditions"], Json({{"uid", "u1"}, {"resourceVersion", "7"}}));
}

TEST_F(ApiClientTest, an_eviction_names_its_pod_and_a_refusal_the_budget_that_counts) {
  say({.status = 201, .body = R"({"kind":"Status","status":"Success"})"});
  ASSERT_TRUE(client_->evict({"Pod", "shop", "a-0"}, "u1").has_value());
  EXPECT_EQ(asked(0).method + " " + asked(0).path, "POST /api/v1/namespaces/shop/pods/a-0/eviction");
  EXPECT_EQ(Json::parse(asked(0).body)["deleteOptions"]["preconditions"]["uid"], "u1");
  say({.status = 429,
       .body = R"({"kind":"Status","reason":"TooManyRequests","message":"Cannot evict pod.",)"
               R"("details":{"causes":[{"reason":"DisruptionBudget","message":"a needs 3 healthy pods"}]}})"});
  const Status refused = client_->evict({"Pod", "shop", "a-0"}, "u1");
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, Errc::overloaded);
  EXPECT_EQ(refused.error().context, "eviction of Pod shop/a-0: Cannot evict pod. a needs 3 healthy pods");
}

TEST_F(ApiClientTest, a_group_that_the_server_does_not_know_is_no_error) {
  say({.body = R"({"kind":"APIGroup","name":"apps"})"});
  say({.status = 404, .body = "404 page not found\n"});
  say({.status = 503, .body = ""});
  EXPECT_TRUE(*client_->has_group("apps"));
  EXPECT_EQ(asked(0).path, "/apis/apps");
  EXPECT_FALSE(*client_->has_group("security.openshift.io"));
  EXPECT_FALSE(client_->has_group("apps").has_value());
}

TEST_F(ApiClientTest, refusals_have_their_codes_and_the_words_of_the_server) {
  const struct {
    int status;
    const char* reason;
    Errc code;
  } cases[] = {{404, "NotFound", Errc::not_found},
               {409, "AlreadyExists", Errc::already_exists},
               {409, "Conflict", Errc::conflict},
               {422, "Invalid", Errc::invalid_argument},
               {403, "Forbidden", Errc::permission_denied},
               {429, "TooManyRequests", Errc::overloaded},
               {500, "InternalError", Errc::io}};
  for (const auto& one : cases) {
    say({.status = one.status, .body = Json{{"reason", one.reason}, {"message", "no, because"}}.dump()});
    const Result<Object> got = client_->get({"KafkaTopic", "shop", "a"});
    ASSERT_FALSE(got.has_value());
    EXPECT_EQ(got.error().code, one.code) << one.status << " " << one.reason;
    EXPECT_EQ(got.error().context, "KafkaTopic shop/a: no, because");
  }
  say({.status = 502, .body = "<html>"});
  EXPECT_EQ(client_->get({"KafkaTopic", "shop", "a"}).error().context, "KafkaTopic shop/a: HTTP status 502");
}

TEST_F(ApiClientTest, a_token_that_is_refused_is_read_again_once) {
  say({.status = 401, .body = "{}"});
  say({.body = topic("a", "1").dump()});
  say({.status = 401, .body = "{}"});
  say({.status = 401, .body = "{}"});
  EXPECT_TRUE(client_->get({"KafkaTopic", "shop", "a"}).has_value());
  EXPECT_EQ(client_->get({"KafkaTopic", "shop", "a"}).error().code, Errc::permission_denied);
}

TEST_F(ApiClientTest, a_busy_server_is_asked_again_when_it_says_so_unless_that_takes_too_long) {
  say({.status = 429, .body = "{}", .retry_after = "0"});
  say({.status = 503, .body = "{}", .retry_after = "1"});
  say({.body = topic("a", "1").dump()});
  EXPECT_TRUE(client_->get({"KafkaTopic", "shop", "a"}).has_value());
  say({.status = 503, .body = "{}", .retry_after = "3600"});
  const Result<Object> later = client_->get({"KafkaTopic", "shop", "a"});
  EXPECT_EQ(later.error().code, Errc::overloaded);
  EXPECT_EQ(later.error().context, "KafkaTopic shop/a: HTTP status 503 (the server asks to wait 3600 s)");
  for (int i = 0; i < Http::kAttemptsMax; ++i) say({.status = 429, .body = "{}", .retry_after = "0"});
  EXPECT_EQ(client_->get({"KafkaTopic", "shop", "a"}).error().code, Errc::overloaded);
}

TEST_F(ApiClientTest, requests_name_the_user_that_they_are_made_for) {
  client_ = std::make_unique<ApiClient>(
      ApiClientOptions{.access = {.host = "127.0.0.1",
                                  .port = static_cast<uint16_t>(port_),
                                  .is_tls = false,
                                  .user_name = "ada",
                                  .password = "x",
                                  .as = {.user = "eve", .uid = "7", .groups = {"a", "b"}, .extra = {{"x/y", {"z"}}}}},
                       .fs = &fs_,
                       .clock = &clock_,
                       .run_plugin = {}});
  say({.body = topic("a", "1").dump()});
  EXPECT_TRUE(client_->get({"KafkaTopic", "shop", "a"}).has_value());
  EXPECT_EQ(asked(0).token, "Basic YWRhOng=");
  EXPECT_EQ(asked(0).as,
            "Impersonate-Extra-x%2Fy=z Impersonate-Group=a Impersonate-Group=b Impersonate-Uid=7 "
            "Impersonate-User=eve ");
}

TEST_F(ApiClientTest, a_rejected_certificate_that_has_expired_is_named) {
  const TestCertificate old = issue({.name = "admin", .valid_for = std::chrono::hours(-24)});
  clock_.set_wall_ms(*kube::time_of("2100-01-01T00:00:00Z"));
  client_ = std::make_unique<ApiClient>(ApiClientOptions{.access = {.host = "127.0.0.1",
                                                                    .port = static_cast<uint16_t>(port_),
                                                                    .is_tls = false,
                                                                    .certificate_pem = old.pem(),
                                                                    .key_pem = old.key_pem(),
                                                                    .user_words = "user admin in /config"},
                                                         .fs = &fs_,
                                                         .clock = &clock_,
                                                         .run_plugin = {}});
  for (int i = 0; i < 2; ++i) say({.status = 401, .body = R"({"message":"Unauthorized"})"});
  const std::string why = client_->get({"KafkaTopic", "shop", "a"}).error().context;
  EXPECT_TRUE(
      why.starts_with("KafkaTopic shop/a: Unauthorized (the client certificate of user admin in /config "
                      "expired on 20"))
      << why;
}

TEST_F(ApiClientTest, a_server_that_is_not_there_refuses_the_connection) {
  server_.stop();
  EXPECT_EQ(client_->get({"KafkaTopic", "shop", "a"}).error().code, Errc::connection_refused);
}

TEST_F(ApiClientTest, a_watch_goes_on_where_its_connection_ended) {
  say({.body = list({topic("a", "1")}, "5")});
  say({.body = event("MODIFIED", topic("a", "6")) + event("BOOKMARK", topic("", "8")), .piece = 7});
  say({.body = event("DELETED", topic("a", "9")), .stays_open = true});
  const auto watching = watch();
  EXPECT_EQ(told(3), (std::vector<std::string>{"added a 1", "modified a 6", "deleted a 9"}));
  EXPECT_NE(asked(1).query.find("resourceVersion=5&"), std::string::npos) << asked(1).query;
  EXPECT_NE(asked(2).query.find("resourceVersion=8&"), std::string::npos) << asked(2).query;
}

TEST_F(ApiClientTest, a_watch_is_lost_when_the_server_has_forgotten_where_it_was) {
  say({.body = list({}, "5")});
  say({.body = event("ERROR", {{"kind", "Status"}, {"code", 410}, {"message", "too old resource version"}})});
  const auto first = watch();
  EXPECT_EQ(told(1).back(), "lost  ");
  say({.body = list({}, "5")});
  say({.status = 410, .body = "{}"});
  const auto second = watch();
  EXPECT_EQ(told(2).back(), "lost  ");
}

TEST_F(ApiClientTest, a_watch_outlives_a_server_that_is_away_for_a_while) {
  say({.body = list({}, "5")});
  say({.status = 503, .body = "{}"});
  say({.body = event("ADDED", topic("b", "6")), .stays_open = true});
  const auto watching = watch();
  EXPECT_EQ(told(1).back(), "added b 6");
}

TEST_F(ApiClientTest, a_watch_that_ends_at_once_each_time_is_resumed_after_pauses) {
  constexpr size_t kEnds = 200;
  say({.body = list({}, "5")});
  for (size_t i = 0; i < kEnds; ++i) {
    say({.body = i % 2 == 0 ? "" : event("ERROR", {{"kind", "Status"}, {"code", 500}, {"message", "no"}})});
  }
  const auto watching = watch();
  asked(1);
  const MutexLock lock(mutex_);
  while (asked_.size() < kEnds && changed_.wait_for(mutex_, std::chrono::milliseconds(350))) {
  }
  EXPECT_LT(asked_.size(), 10u);
}

TEST_F(ApiClientTest, a_watch_that_is_not_allowed_does_not_begin) {
  say({.status = 403, .body = R"({"message":"not you"})"});
  const auto refused = client_->watch({.kind = "KafkaTopic", .name_space = "shop"}, [](const kube::WatchEvent&) {});
  EXPECT_EQ(refused.error().code, Errc::permission_denied);
}

}  // namespace
}  // namespace millrace::kube::http

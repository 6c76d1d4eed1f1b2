#include "broker/objects/s3/s3_store.h"

#include <future>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>

#include "broker/io/posix/kernel_random.h"
#include "broker/io/posix/real_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "broker/objects/s3/server_test_support.h"
#include "broker/objects/source_test_support.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"

namespace millrace::objects {
namespace {

using httplib::Request;
using httplib::Response;

void refuse_with(Response& response, int status, const std::string& code, const std::string& more = "") {
  response.status = status;
  response.body = R"(<?xml version="1.0" encoding="UTF-8"?><Error><Code>)" + code + "</Code>" + more + "</Error>";
}

void accept_put(Response& response) { response.set_header("ETag", "\"a\""); }

void send_range(Response& response, const std::string& range, const std::string& body) {
  response.status = 206;
  response.set_header("Content-Range", "bytes " + range);
  response.body = body;
}

constexpr const char* kCrc = "x-amz-checksum-crc32c";

void echo_crc(size_t /*count*/, const Request& request, Response& response) {
  accept_put(response);
  response.set_header(kCrc, request.get_header_value(kCrc));
}

void verify_crc(size_t count, const Request& request, Response& response) {
  const uint32_t crc = htonl(crc32c(as_bytes(request.body)));
  const std::string right = tls::to_base64(as_text(std::as_bytes(std::span(&crc, 1))));
  if (!request.has_header(kCrc) || request.get_header_value(kCrc) == right) return echo_crc(count, request, response);
  refuse_with(response, 400, "BadDigest");
}

void ignore_crc(size_t /*count*/, const Request& /*request*/, Response& response) { accept_put(response); }

void refuse_crc(size_t /*count*/, const Request& request, Response& response) {
  accept_put(response);
  if (request.has_header(kCrc)) refuse_with(response, 400, "InvalidArgument");
}

class S3StoreTest : public testing::Test {
 protected:
  void serve(ScriptedServer::Script script) {
    store_.reset();
    server_ = std::make_unique<ScriptedServer>(std::move(script));
    options_.settings = {.bucket_url = server_->url("/kafka/"), .bucket = "kafka", .prefix = "p/", .region = "r"};
    store_ = *open_s3_store(options_);
  }
  template <class T, class... Parameters, class... Arguments>
  std::future<Result<T>> start(void (ObjectStore::*method)(Parameters...), Arguments... arguments) {
    const auto promise = std::make_shared<std::promise<Result<T>>>();
    std::future<Result<T>> future = promise->get_future();
    (*store_.*method)(arguments..., [promise](Result<T> result) { promise->set_value(std::move(result)); });
    return future;
  }
  std::future<Status> start_put(const std::string& key = "k", const Bytes& content = Bytes::copy_of("hello")) {
    return start<Unit>(&ObjectStore::put, key, content_of(content));
  }
  Status put(const Content& content, const std::string& key = "k") {
    return start<Unit>(&ObjectStore::put, key, content).get();
  }
  // Returns the checksums of all requests for the key "k".
  std::string checksums() const {
    std::string all;
    for (const Request& request : server_->requests()) {
      if (request.target != "/kafka/p/k") continue;
      if (request.has_header(kCrc)) all += "crc ";
      if (request.get_header_value("Content-MD5") == tls::to_base64(tls::md5(request.body))) all += "md5 ";
    }
    return all;
  }
  Result<Bytes> get(ByteRange range, const std::string& key = "k") {
    return start<Bytes>(&ObjectStore::get, key, range).get();
  }
  Result<Listing> list(const std::string& prefix, const std::string& page = "") {
    return start<Listing>(&ObjectStore::list, prefix, page).get();
  }
  Status remove(const std::string& key = "k") { return start<Unit>(&ObjectStore::remove, key).get(); }

  const std::shared_ptr<TextSource> source_ = std::make_shared<TextSource>("-a" + std::string(500'000, 'b') + "c");
  const Content streamed_ = content_with_tail(source_);
  io::posix::RealClock clock_;
  io::posix::KernelRandom random_;
  io::sim::SimFileSystem fs_;
  ObjectMetrics metrics_;
  std::atomic<int> key_number_ = 1;
  S3Options options_{
      .environment = [this](const char*) { return "key" + std::to_string(key_number_); },
      .fs = &fs_,
      .clock = &clock_,
      .random = &random_,
      .metrics = &metrics_,
      .retries = {.attempts = 3, .first_backoff = std::chrono::milliseconds(1), .time = std::chrono::minutes(1)},
      .credentials_pause = std::chrono::milliseconds(10)};
  StopSignal released_;  // ends the scripts that wait
  std::unique_ptr<ScriptedServer> server_;
  std::unique_ptr<ObjectStore> store_;
};

TEST_F(S3StoreTest, a_transient_failure_is_retried_with_the_same_bytes) {
  const std::pair<int, const char*> cases[] = {{503, "SlowDown"},      {500, "Other"},     {429, ""},
                                               {200, "InternalError"}, {400, "BadDigest"}, {400, "RequestTimeout"}};
  for (const auto& one : cases) {
    serve([&](size_t count, const Request&, Response& response) {
      accept_put(response);
      if (count < 2) refuse_with(response, one.first, one.second);
    });
    EXPECT_TRUE(start_put("a b").get().has_value()) << one.first << one.second;
    ASSERT_EQ(server_->requests().size(), 3U);
    const Request last = server_->requests().back();
    EXPECT_EQ(last.target, "/kafka/p/a%20b");
    EXPECT_EQ(last.body, "hello");
    EXPECT_EQ(last.get_header_value("Content-MD5"), "XUFAKrxLKna5cZ2REBfFkg==");
  }
  EXPECT_EQ(metrics_.of(Operation::put).requests.value(), 18U);
  EXPECT_EQ(metrics_.of(Operation::put).failed_requests.value(), 12U);
}

TEST_F(S3StoreTest, a_tail_is_streamed_with_its_crc_if_the_store_verifies_that) {
  serve([](size_t count, const Request& request, Response& response) {
    if (count == 3) return refuse_with(response, 400, "XAmzContentChecksumMismatch");
    verify_crc(count, request, response);
  });
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(put(streamed_).has_value());
  EXPECT_EQ(checksums(), "crc crc crc ");
  ASSERT_EQ(server_->requests().size(), 6U);
  EXPECT_EQ(server_->requests()[2].method, "DELETE");
  EXPECT_TRUE(server_->requests().back().body == "head" + source_->text.substr(1));
  EXPECT_EQ(source_->bytes_read, 3 * streamed_.tail.size);
  EXPECT_LE(source_->largest_read, kChunkBytesMax);
  EXPECT_EQ(metrics_.of(Operation::put).failed_requests.value(), 1U);
}

TEST_F(S3StoreTest, a_delete_marker_shows_that_the_bucket_has_versions_and_the_probe_then_adds_none) {
  serve([](size_t count, const Request& request, Response& response) {
    if (request.method != "DELETE") return verify_crc(count, request, response);
    response.status = 204;
    if (request.target == "/kafka/p/versioned") response.set_header("x-amz-delete-marker", "true");
  });
  ASSERT_TRUE(remove().has_value());
  EXPECT_FALSE(store_->keeps_versions());
  ASSERT_TRUE(remove("versioned").has_value());
  EXPECT_TRUE(store_->keeps_versions());
  EXPECT_TRUE(put(streamed_).has_value());
  EXPECT_EQ(checksums(), "crc ");
  EXPECT_EQ(server_->requests().size(), 5U);
}

TEST_F(S3StoreTest, md5_stays_unless_the_probe_succeeds) {
  const auto refusing = [](size_t requests, const char* code) -> ScriptedServer::Script {
    return [=](size_t count, const Request& request, Response& response) {
      count < requests ? refuse_with(response, 400, code) : echo_crc(count, request, response);
    };
  };
  const ScriptedServer::Script stores[] = {ignore_crc, echo_crc, refuse_crc, refusing(1, "RequestTimeout"),
                                           refusing(2, "BadDigest")};
  for (const auto& store : stores) {
    serve(store);
    EXPECT_TRUE(put(streamed_).has_value());
    EXPECT_EQ(checksums(), "md5 ");
  }
}

TEST_F(S3StoreTest, md5_returns_when_the_store_no_longer_confirms_the_crc) {
  for (const auto later : {ignore_crc, refuse_crc}) {
    serve([later](size_t count, const Request& request, Response& response) {
      (count < 3 ? verify_crc : later)(count, request, response);
    });
    EXPECT_TRUE(put(streamed_).has_value());
    EXPECT_EQ(checksums(), "crc md5 ");
  }
}

TEST_F(S3StoreTest, damaged_content_never_reaches_the_store_completely) {
  Content wrong = streamed_, longer = streamed_;
  ++wrong.crc32c;
  ++longer.tail.size;
  for (const auto store : {verify_crc, ignore_crc}) {
    serve(store);
    const auto failing = std::make_shared<TextSource>(source_->text);
    failing->fails_after = 2 * kChunkBytesMax;
    for (const Content& content : {wrong, longer, content_with_tail(failing)}) {
      const Status status = put(content);
      EXPECT_TRUE(!status && status.error().code == Errc::corrupt);
    }
    EXPECT_EQ(checksums(), "");
  }
}

TEST_F(S3StoreTest, a_lasting_failure_names_its_cause) {
  const struct {
    int status;
    const char *code, *more;
    Errc error;
    const char* text;
    size_t requests;
  } cases[] = {
      {503, "SlowDown", "", Errc::io, "limits the rate", 3},
      {400, "ThrottlingException", "", Errc::io, "limits the rate", 3},
      {400, "KMS.ThrottlingException", "", Errc::io, "limits the rate", 3},
      {403, "InvalidObjectState", "", Errc::invalid_config, "archive storage class", 1},
      {403, "AccessDenied", "", Errc::permission_denied, "lack the permission for s3://kafka/p/", 1},
      {403, "InvalidAccessKeyId", "", Errc::permission_denied, "does not know the access key", 1},
      {403, "RequestTimeTooSkewed", "", Errc::invalid_config, "clocks", 1},
      {404, "NoSuchBucket", "", Errc::invalid_config, "bucket kafka does not exist", 1},
      {404, "NoSuchKey", "", Errc::not_found, "missing", 1},
      {404, "", "", Errc::invalid_config, "does not respond like an S3 server", 1},
      {301, "PermanentRedirect", "", Errc::invalid_config, "another endpoint", 1},
      {400, "AuthorizationHeaderMalformed", "<Region>eu</Region>", Errc::invalid_config, "in region eu, not r", 1},
      {403, "New", "<Message>bad key1, key1</Message>", Errc::permission_denied, "New: bad [token])", 1},
      {507, "", "", Errc::disk_full, "full", 1},
      {400, "New", "<Message>a&#27;[2J\nb</Message>", Errc::invalid_config, "(HTTP 400 New: a\\x1b[2J\\nb)", 1},
  };
  for (const auto& one : cases) {
    serve([&](size_t, const Request&, Response& response) { refuse_with(response, one.status, one.code, one.more); });
    const Error error = get({0, 5}).error();
    EXPECT_EQ(error.code, one.error) << error.context;
    EXPECT_THAT(error.context, testing::HasSubstr(one.text));
    EXPECT_EQ(server_->requests().size(), one.requests) << error.context;
  }
}

TEST_F(S3StoreTest, a_web_server_that_answers_everything_stores_and_lists_nothing) {
  serve([](size_t, const Request&, Response& response) { response.body = "<html>Sign in</html>"; });
  EXPECT_FALSE(start_put().get().has_value());
  EXPECT_FALSE(get({0, 100}).has_value());
  EXPECT_FALSE(list("").has_value());
}

TEST_F(S3StoreTest, a_read_returns_the_range_or_fails) {
  const struct {
    const char *range, *body, *result;
  } cases[] = {{"2-5/9", "cdef", "cdef"},  {"2-3/4", "cd", "cd"},  {"2-3/9", "cd", "error"},   {"2-5/9", "cd", "error"},
               {"0-3/9", "abcd", "error"}, {"2-5/9", "", "error"}, {"2-6/9", "cdefg", "error"}};
  const auto read = [this](ByteRange range) {
    return std::string(get(range).value_or(Bytes::copy_of("error")).text());
  };
  for (const auto& one : cases) {
    serve([&](size_t, const Request&, Response& response) { send_range(response, one.range, one.body); });
    EXPECT_EQ(read({2, 4}), one.result) << one.range;
    EXPECT_EQ(server_->requests()[0].get_header_value("Range"), "bytes=2-5");
  }
  serve([](size_t, const Request&, Response& response) { refuse_with(response, 416, "InvalidRange"); });
  EXPECT_EQ(read({9, 1}), "");
  serve([](size_t, const Request&, Response& response) { accept_put(response), response.body = "abc"; });
  EXPECT_EQ(read({0, 4}), "abc");
  EXPECT_EQ(read({1, 4}), "error");
  serve([](size_t, const Request&, Response& response) { response.body.resize(size_t{2} << 20); });
  EXPECT_THAT(get({0, 4}).error().context, testing::HasSubstr("larger response"));
}

TEST_F(S3StoreTest, a_large_body_is_read_completely_and_its_connection_is_kept) {
  serve([this](size_t count, const Request&, Response& response) {
    accept_put(response);
    response.set_content_provider(source_->text.size(), "text/plain",
                                  [this, count](size_t, size_t size, httplib::DataSink& sink) {
                                    return sink.write(source_->text.data(), count == 0 ? size - 1 : size) && count > 0;
                                  });
  });
  options_.read_threads_max = 1;
  store_ = *open_s3_store(options_);
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(get({0, 1 << 20}).value().text() == source_->text);
  ASSERT_EQ(server_->requests().size(), 3U);
  EXPECT_EQ(server_->requests()[1].remote_port, server_->requests()[2].remote_port);
}

TEST_F(S3StoreTest, thirty_two_reads_and_twelve_uploads_run_at_once) {
  options_.http.silence_timeout = options_.http.request_timeout = std::chrono::hours(1);
  serve([this](size_t, const Request&, Response&) { released_.wait(std::chrono::minutes(1)); });
  const TimePoint deadline = clock_.now() + std::chrono::seconds(20);
  for (size_t i = 0; i < 44; ++i) {
    if (i < 32) store_->get("k", {0, 1}, [](const Result<Bytes>&) {});
    if (i >= 32) store_->put("k", {}, [](const Status&) {});
    while (server_->requests().size() <= i && clock_.now() < deadline) released_.wait(std::chrono::milliseconds(1));
  }
  EXPECT_EQ(server_->requests().size(), 44U);
  released_.set();
}

TEST_F(S3StoreTest, a_listing_is_complete_or_fails) {
  const std::string whole =
      "<ListBucketResult><Contents><Key>p/a&amp;b</Key><Size>7</Size></Contents><IsTruncated>true</IsTruncated>"
      "<NextContinuationToken>x/y=</NextContinuationToken></ListBucketResult>";
  options_.retries.attempts = 1;
  serve([&](size_t count, const Request&, Response& response) {
    response.body = count < 3 ? whole : whole.substr(0, count - 3);
  });
  const Listing listing = list("a", "w+").value();
  EXPECT_EQ(listing.entries, (std::vector<Listing::Entry>{{"a&b", 7}}));
  EXPECT_EQ(listing.next_page, "x/y=");
  EXPECT_EQ(server_->requests()[0].target, "/kafka?continuation-token=w%2B&list-type=2&prefix=p%2Fa");
  EXPECT_FALSE(list("b").has_value()) << "the key lacks the prefix";
  EXPECT_FALSE(list("a", "x/y=").has_value()) << "the pages would never end";
  for (size_t size = 0; size < whole.size(); ++size) EXPECT_FALSE(list("a").has_value()) << whole.substr(0, size);
}

TEST_F(S3StoreTest, a_copy_is_repeated_until_its_body_confirms_it) {
  const auto attempts = std::make_shared<std::atomic<size_t>>(0);
  serve([attempts](size_t count, const Request& request, Response& response) {
    ++*attempts;
    EXPECT_TRUE(request.get_header_value("x-amz-copy-source").ends_with("/original"));
    if (count == 0) return refuse_with(response, 200, "InternalError");
    response.set_content("<CopyObjectResult><ETag>x</ETag></CopyObjectResult>", "application/xml");
  });
  EXPECT_TRUE(start<Unit>(&ObjectStore::copy, std::string("original"), std::string("c")).get().has_value());
  EXPECT_EQ(*attempts, 2U);
}

TEST_F(S3StoreTest, only_a_missing_key_counts_as_removed) {
  serve([](size_t count, const Request&, Response& response) {
    refuse_with(response, 404, count == 0 ? "NoSuchKey" : "NoSuchBucket");
  });
  EXPECT_TRUE(remove().has_value());
  EXPECT_FALSE(remove().has_value());
}

TEST_F(S3StoreTest, refused_credentials_are_replaced_within_the_call) {
  serve([this](size_t, const Request& request, Response& response) {
    key_number_ = 2;
    accept_put(response);
    if (request.get_header_value("x-amz-security-token") != "key2") refuse_with(response, 400, "ExpiredToken");
  });
  EXPECT_TRUE(start_put().get().has_value());
  EXPECT_EQ(server_->requests().size(), 2U);
}

TEST_F(S3StoreTest, a_revoked_session_is_replaced_long_before_it_expires) {
  const ScriptedServer agent([](size_t count, const Request&, Response& response) {
    response.body = R"({"AccessKeyId":"k","SecretAccessKey":"s","Expiration":"2200-01-01T00:00:00Z","Token":")" +
                    std::to_string(count) + "\"}";
  });
  serve([](size_t, const Request& request, Response& response) {
    accept_put(response);
    if (request.get_header_value("x-amz-security-token") == "0") refuse_with(response, 403, "AccessDenied");
  });
  store_.reset();
  ASSERT_TRUE(fs_.create_directories("/keys").has_value());
  ASSERT_TRUE(io::write_file_atomically(fs_, "/keys/token", "token").has_value());
  options_.environment = [&](std::string_view name) {
    return name.ends_with("URI") ? agent.url().origin() : "/keys/token";
  };
  options_.settings.credentials = CredentialsFrom::pod_identity;
  store_ = *open_s3_store(options_);
  const TimePoint deadline = clock_.now() + std::chrono::minutes(1);
  while (!start_put().get() && clock_.now() < deadline) released_.wait(std::chrono::milliseconds(10));
  EXPECT_EQ(agent.requests().size(), 2U);
  store_.reset();
}

TEST_F(S3StoreTest, a_server_that_is_silent_or_trickles_times_out) {
  options_.http.silence_timeout = options_.http.request_timeout = std::chrono::milliseconds(100);
  options_.retries.attempts = 1;
  serve([this](size_t, const Request& request, Response& response) {
    if (request.method == "PUT") released_.wait(std::chrono::minutes(1));
    response.set_chunked_content_provider("text/plain", [this](size_t, httplib::DataSink& sink) {
      return !released_.wait(std::chrono::milliseconds(5)) && sink.write("a", 1);
    });
  });
  EXPECT_EQ(start_put().get().error().code, Errc::io);
  EXPECT_EQ(get({0, 5}).error().code, Errc::io);
  released_.set();
}

TEST_F(S3StoreTest, hanging_uploads_delay_no_read_fill_a_bounded_queue_and_end_with_the_store) {
  options_.http.silence_timeout = options_.http.request_timeout = std::chrono::hours(1);
  options_.other_threads_max = 2;
  options_.waiting_max = 3;
  serve([this](size_t, const Request& request, Response& response) {
    if (request.method == "PUT") released_.wait(std::chrono::hours(1));
    send_range(response, "0-0/1", "a");
  });
  std::vector<std::future<Status>> uploads;
  uploads.reserve(5);
  for (int i = 0; i < 5; ++i) uploads.push_back(start_put());
  EXPECT_EQ(start_put().get().error().code, Errc::overloaded);
  while (server_->requests().size() < 2) std::this_thread::yield();
  EXPECT_TRUE(get({0, 1}).has_value());
  EXPECT_EQ(server_->requests().size(), 3U);
  store_.reset();
  for (std::future<Status>& upload : uploads) EXPECT_EQ(upload.get().error().code, Errc::shutting_down);
  released_.set();
}

// It is disabled here because it needs a real store. tests/tiering/object_store_test.py starts one and runs it.
TEST_F(S3StoreTest, DISABLED_a_real_store_keeps_the_contract) {
  options_.environment = [](const char* name) {
    const char* const value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  };
  options_.retries = {};
  options_.settings = **read_settings({{"remote.log.storage.system.enable", "true"},
                                       {"millrace.s3.endpoint", options_.environment("MILLRACE_TEST_S3_ENDPOINT")},
                                       {"millrace.s3.bucket", options_.environment("MILLRACE_TEST_S3_BUCKET")},
                                       {"millrace.s3.region", options_.environment("AWS_REGION")},
                                       {"millrace.s3.prefix", "millrace-test/" + std::to_string(random_.next())}});
  store_ = *open_s3_store(options_);
  std::string text;
  while (text.size() < size_t{24} << 20) text += std::to_string(random_.next());
  const auto source = std::make_shared<TextSource>("-" + text);
  const Bytes large = Bytes::copy_of("head" + text);
  const std::string odd = "other/a b+c=d&%\xc3\xa9";
  ASSERT_TRUE(put(content_with_tail(source), odd).has_value());
  EXPECT_TRUE(get({0, kObjectBytesMax}, odd).value() == large);
  EXPECT_TRUE(get({1'000'000, 5'000'000}, odd).value() == large.slice(1'000'000, 5'000'000));
  EXPECT_TRUE(get({large.size() - 3, 10}, odd).value() == large.slice(large.size() - 3, 3));
  EXPECT_TRUE(get({large.size(), 10}, odd).value().empty());
  EXPECT_EQ(list("other/a b+").value().entries, (std::vector<Listing::Entry>{{odd, large.size()}}));

  std::vector<Listing::Entry> written, listed;
  std::vector<std::future<Status>> calls;
  for (int i = 10'000; i < 11'010; ++i) {  // more than one page
    written.push_back({"many/" + std::to_string(i), 0});
    calls.push_back(start_put(written.back().key, {}));
  }
  for (std::future<Status>& call : std::exchange(calls, {})) EXPECT_TRUE(call.get().has_value());
  EXPECT_TRUE(get({0, 1}, written[0].key).value().empty());
  std::string page;
  do {
    const Listing listing = list("many/", page).value();
    listed.insert(listed.end(), listing.entries.begin(), listing.entries.end());
    page = listing.next_page;
  } while (!page.empty());
  EXPECT_TRUE(listed == written);

  written.insert(written.end(), {{odd, 0}, {"absent", 0}});
  for (const Listing::Entry& entry : written) calls.push_back(start<Unit>(&ObjectStore::remove, entry.key));
  for (std::future<Status>& call : calls) EXPECT_TRUE(call.get().has_value());
  EXPECT_EQ(get({0, 1}, odd).error().code, Errc::not_found);
  EXPECT_TRUE(list("").value().entries.empty());
}

}  // namespace
}  // namespace millrace::objects

#include "broker/objects/s3/s3_store.h"

#include <system_error>
#include <utility>

#include "broker/objects/s3/client_pool.h"

namespace millrace::objects {
namespace {

class S3Store final : public ObjectStore {
 public:
  explicit S3Store(S3Options options) : options_(std::move(options)) {}
  ~S3Store() override {
    stop_.set();
    credentials_.stop();
    reads_.stop();
    others_.stop();
  }
  S3Store(const S3Store&) = delete;
  S3Store& operator=(const S3Store&) = delete;

  void put(std::string key, Content content, Done<Unit> done) override {
    ENSURE(!key.empty() && content.size() <= kObjectBytesMax);
    run(others_, std::move(done), &S3Client::put, std::move(key), std::move(content));
  }
  void get(std::string key, ByteRange range, Done<Bytes> done) override {
    ENSURE(!key.empty() && range.size > 0 && range.size <= kObjectBytesMax && range.position <= INT64_MAX);
    run(reads_, std::move(done), &S3Client::get, std::move(key), range);
  }
  void list(std::string prefix, std::string page, Done<Listing> done) override {
    run(others_, std::move(done), &S3Client::list, std::move(prefix), std::move(page));
  }
  void copy(std::string from, std::string to, Done<Unit> done) override {
    ENSURE(!from.empty() && !to.empty());
    run(others_, std::move(done), &S3Client::copy, std::move(from), std::move(to));
  }

  void remove(std::string key, Done<Unit> done) override {
    ENSURE(!key.empty());
    run(others_, std::move(done), &S3Client::remove, std::move(key));
  }
  bool keeps_versions() const override { return keeps_versions_; }

 private:
  template <class T, class Method, class... Arguments>
  static void run(ClientPool& pool, Done<T> done, Method method, Arguments... arguments) {
    pool.run([done = std::move(done), method, ... arguments = std::move(arguments)](Result<S3Client*> client) {
      done(client ? ((*client)->*method)(arguments...) : Result<T>(client.error()));
    });
  }

  const S3Options options_;
  StopSignal stop_;
  HttpClient credentials_http_{options_.http, stop_};
  CredentialSource source_{options_.settings, options_.environment, *options_.fs, credentials_http_};
  CredentialCache credentials_{[this] { return source_.fetch(); }, *options_.clock, options_.credentials_pause,
                               options_.metrics->credential_failures};
  ChecksumChoice checksum_{*options_.clock};
  std::atomic<bool> keeps_versions_ = false;
  const S3Context context_{options_.settings, options_.http,  options_.retries,  *options_.clock,
                           *options_.random,  credentials_,   *options_.metrics, stop_,
                           checksum_,         keeps_versions_};
  ClientPool reads_{context_, options_.read_threads_max, options_.waiting_max};
  ClientPool others_{context_, options_.other_threads_max, options_.waiting_max};
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_s3_store(S3Options options) {
  options.http.tls = http::trusting(options.settings.ca_file);
  try {
    return std::unique_ptr<ObjectStore>(std::make_unique<S3Store>(std::move(options)));
  } catch (const std::system_error& failure) {
    return Error{Errc::io, std::string("no thread can be started for the object store: ") + failure.what()};
  }
}

}  // namespace millrace::objects

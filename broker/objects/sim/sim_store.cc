#include "broker/objects/sim/sim_store.h"

#include <algorithm>

#include "broker/io/cached_reads.h"

namespace millrace::objects {
namespace {

Error unavailable() { return {Errc::io, "the store is unavailable"}; }

}  // namespace

class SimBucket::Connection final : public ObjectStore {
 public:
  explicit Connection(SimBucket& bucket) : bucket_(bucket) {}
  ~Connection() override { std::exchange(state_->callbacks, {}).clear(); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void set_outage(bool outage) const { state_->outage = outage; }

  void put(std::string key, Content content, Done<Unit> done) override {
    ENSURE(!key.empty() && content.size() <= kObjectBytesMax);
    request(Operation::put, std::move(done), [key, bytes = bucket_.receive(key, content)](SimBucket& bucket) -> Status {
      if (!bytes) return bytes.error();
      if (bucket.faults.full) return Error{Errc::disk_full, "the store or the bucket is full"};
      bucket.objects[key] = *bytes;
      return ok();
    });
  }
  void get(std::string key, ByteRange range, Done<Bytes> done) override {
    ENSURE(!key.empty() && range.size > 0 && range.size <= kObjectBytesMax);
    request(Operation::get, std::move(done), [key, range](SimBucket& bucket) { return bucket.read(key, range); });
  }
  void list(std::string prefix, std::string page, Done<Listing> done) override {
    request(Operation::list, std::move(done), [prefix, page](SimBucket& bucket) { return bucket.list(prefix, page); });
  }
  void copy(std::string from, std::string to, Done<Unit> done) override {
    request(Operation::put, std::move(done), [from, to](SimBucket& bucket) -> Status {
      if (!bucket.objects.contains(from)) return Error{Errc::not_found, "the object is missing"};
      if (bucket.faults.full) return Error{Errc::disk_full, "the store or the bucket is full"};
      bucket.objects[to] = bucket.objects.at(from);
      return ok();
    });
  }

  void remove(std::string key, Done<Unit> done) override {
    ENSURE(!key.empty());
    request(Operation::remove, std::move(done), [key](SimBucket& bucket) {
      bucket.objects.erase(key);
      return ok();
    });
  }

 private:
  struct State {
    bool outage = false;
    std::map<uint64_t, std::function<void()>> callbacks;
  };

  template <class T, class Effect>
  void request(Operation operation, Done<T> done, Effect effect) {
    ++bucket_.requests_[static_cast<size_t>(operation)];
    const auto result = std::make_shared<Result<T>>(unavailable());
    const uint64_t id = ++last_id_;
    state_->callbacks[id] = [result, done = std::move(done)] { done(std::move(*result)); };
    const Duration latency = bucket_.between(bucket_.faults.latency_min, bucket_.faults.latency_max);
    const Duration way_back = bucket_.between({}, latency);
    auto arrive = [&bucket = bucket_, state = state_, id, result, effect, way_back] {
      const BucketFaults& present = bucket.faults;
      bucket.loop_->run_after(way_back, [state, id] {
        if (const auto callback = state->callbacks.extract(id)) callback.mapped()();
      });
      if (present.outage || state->outage || bucket.strikes(present.error)) return;
      if (bucket.strikes(present.late_effect)) {
        bucket.loop_->run_after(way_back + bucket.between({}, present.lateness_max),
                                [&bucket, effect] { (void)effect(bucket); });
        return;
      }
      Result<T> answer = effect(bucket);
      if (!bucket.strikes(present.lost_answer)) *result = std::move(answer);
    };
    // Only a loop itself may set its timers, and the caller runs on another one.
    bucket_.loop_->post([&loop = *bucket_.loop_, way = latency - way_back, arrive] { loop.run_after(way, arrive); });
  }

  SimBucket& bucket_;
  const std::shared_ptr<State> state_ = std::make_shared<State>();
  uint64_t last_id_ = 0;
};

std::unique_ptr<ObjectStore> SimBucket::connect() { return std::make_unique<Connection>(*this); }

void SimBucket::set_outage(const ObjectStore& connection, bool outage) {
  dynamic_cast<const Connection&>(connection).set_outage(outage);
}

bool SimBucket::strikes(double probability) {
  constexpr uint32_t kSteps = 1'000'000'000;
  return probability > 0 && static_cast<double>(random_.below(kSteps)) < probability * kSteps;
}

Duration SimBucket::between(Duration min, Duration max) {
  return max <= min ? min : min + Duration(random_.below(static_cast<uint64_t>((max - min).count()) + 1));
}

Result<Bytes> SimBucket::receive(const std::string& key, const Content& content) {
  const io::WaitsForDisk waits;  // as the threads of a real store do
  Bytes bytes = Bytes::uninitialized(content.size());
  std::byte* end = bytes.mutable_data();
  TRY(for_each_chunk(content, [&end](BytesView chunk) {
    end = std::copy(chunk.begin(), chunk.end(), end);
    return ok();
  }));
  // The CRC cannot tell contents apart, because it is the same for all that end with their own CRC.
  const size_t hash = std::hash<std::string_view>()(bytes.text());
  if (first_hashes_.try_emplace(key, hash).first->second != hash) rewritten_keys.insert(key);
  return bytes;
}

Result<Bytes> SimBucket::read(const std::string& key, ByteRange range) {
  const auto found = objects.find(key);
  if (found == objects.end()) return Error{Errc::not_found, "the object is missing"};
  const BytesView whole = found->second.view();
  if (range.position >= whole.size()) return Bytes();
  Bytes bytes = Bytes::copy_of(whole.subspan(range.position, std::min(range.size, whole.size() - range.position)));
  if (strikes(faults.flipped_bit)) {
    const uint64_t bit = random_.below(bytes.size() * 8);
    bytes.mutable_data()[bit / 8] ^= std::byte{1} << (bit % 8);
  }
  return bytes;
}

Listing SimBucket::list(const std::string& prefix, const std::string& after) const {
  ENSURE(page_size > 0);
  Listing listing;
  auto object = after.empty() ? objects.lower_bound(prefix) : objects.upper_bound(after);
  for (; object != objects.end() && object->first.starts_with(prefix); ++object) {
    if (listing.entries.size() == page_size) {
      listing.next_page = listing.entries.back().key;
      break;
    }
    listing.entries.push_back({object->first, object->second.size()});
  }
  return listing;
}

}  // namespace millrace::objects

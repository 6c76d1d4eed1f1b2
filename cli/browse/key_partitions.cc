#include "cli/browse/key_partitions.h"

#include <array>
#include <cstdlib>
#include <numeric>

#include <zlib.h>

#include "broker/protocol/hash.h"
#include "cli/browse/encoder.h"

namespace millrace::browse {
namespace {

// The context of an error is a clause that says why all partitions have to be read.
class KeySurvey {
 public:
  KeySurvey(TopicSource& source, Registry* registry, const std::string& topic, Format format, const std::string& key)
      : source_(source),
        registry_(registry),
        key_(key),
        decoder_(registry, topic, format, Format::text),
        end_(source.clock().now() + kTimeMax) {}

  Result<std::set<int32_t>> run() {
    TRY(sample_topic());
    TRY(add_other_versions());
    // Several partitioners together explain more places by chance, so they need more evidence.
    const unsigned partitioners = always_right_ != 0 ? always_right_ : ever_alone_right_;
    if (always_right_ == 0 && (oldest_keys_ < kMixedKeysMin || partitioners != (kJava | kLibrdkafka)))
      return misplaced();
    if (spellings_.empty()) return doubt("the key does not have the form of the topic's keys");
    std::set<int32_t> partitions;
    for (const std::string& bytes : spellings_) {
      if (bytes.empty()) return doubt("some clients put an empty key anywhere");
      const auto places = places_of(bytes);
      for (size_t i = 0; i < places.size(); ++i) {
        // This command writes with Java's partitioner, and samples would miss a single record that was added by hand.
        if (((partitioners | kJava) >> i & 1) != 0) partitions.insert(places[i]);
      }
    }
    return partitions;
  }

 private:
  static constexpr unsigned kJava = 1, kLibrdkafka = 2, kSarama = 4;
  static constexpr Duration kTimeMax = std::chrono::seconds(5);
  static constexpr size_t kPartitionsMax = 8, kWindowRecordsMax = 2000, kWindowKeysMax = 100, kFormsMax = 20;
  static constexpr int32_t kVersionsMax = 20, kFirstWindowBytes = 1 << 20, kWindowBytes = 32 << 10;
  // When a topic grows, a key keeps its partition with a probability of at most one half.
  static constexpr size_t kKeysMin = 12, kMixedKeysMin = 40;

  // A way in which keys are written with a schema.
  struct Form {
    SchemaId id;
    std::string type;
    bool is_in_header = false;
    bool operator==(const Form&) const = default;
  };

  static Error doubt(const char* why) { return {Errc::conflict, why}; }
  static Error misplaced() { return doubt("the topic has grown, or its producers place keys in their own way"); }
  static Error unsampled() { return doubt("the topic could not be sampled"); }
  static Error undecoded() { return doubt("some keys could not be decoded"); }

  std::array<int32_t, 3> places_of(std::string_view bytes) const {
    const int32_t count = source_.partition_count();
    const uLong crc = ::crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
    uint32_t fnv = 2'166'136'261;
    for (const char byte : bytes) fnv = (fnv ^ static_cast<uint8_t>(byte)) * 16'777'619;
    return {(protocol::murmur2(as_bytes(bytes)) & INT32_MAX) % count,
            static_cast<int32_t>(crc % static_cast<uLong>(count)), std::abs(static_cast<int32_t>(fnv) % count)};
  }

  Status sample_topic() {
    std::vector<int32_t> used(static_cast<size_t>(source_.partition_count()));
    std::iota(used.begin(), used.end(), 0);
    source_.learn_bounds(used);
    if (source_.failure_count() > 0) return unsampled();
    std::erase_if(used, [&](int32_t one) { return source_.bounds(one).begin == source_.bounds(one).end; });
    if (used.empty()) return doubt("the topic is empty");
    const size_t count = std::min(used.size(), kPartitionsMax);
    for (size_t i = 0; i < count; ++i) {
      const int32_t partition = used[i * used.size() / count];
      const auto [begin, stable, end] = source_.bounds(partition);
      TRY_ASSIGN(int64_t reached, sample(partition, begin, i == 0 ? kFirstWindowBytes : kWindowBytes));
      if (i == 0) oldest_keys_ = reached >= end ? SIZE_MAX : window_keys_.size();  // This partition is the oldest.
      if (oldest_keys_ < kKeysMin) return doubt("too few different keys show how the producers place them");
      for (const int64_t from : {begin + (end - begin) / 2, end - static_cast<int64_t>(kKeysMin)}) {
        if (reached >= end) break;
        TRY_ASSIGN(reached, sample(partition, std::max(from, reached), kWindowBytes));
      }
    }
    return ok();
  }

  // Returns the offset after the sample.
  Result<int64_t> sample(int32_t partition, int64_t from, int32_t bytes_max) {
    const auto answers = source_.fetch({{partition, from, bytes_max}});
    if (!answers || answers->empty()) return unsampled();
    window_keys_.clear();
    size_t records = 0;
    Status status = ok();
    for (const Batch& batch : batches_of(answers->at(partition), from)) {
      if (source_.clock().now() > end_ || !reader_.open(batch)) return unsampled();
      const bool goes_on = reader_.read(/*is_backward=*/false, [&](const Record& record) {
        if (record.offset < from) return true;
        from = record.offset + 1;
        if (record.view.key && !record.view.key->empty()) status = learn(partition, record.view);
        return status && ++records < kWindowRecordsMax && window_keys_.size() < kWindowKeysMax;
      });
      TRY(status);
      if (!goes_on) break;
      from = batch.end;
    }
    return from;
  }

  Status learn(int32_t partition, const protocol::RecordView& record) {
    if (!window_keys_.insert(protocol::murmur2(*record.key)).second) return ok();
    const auto places = places_of(as_text(*record.key));
    unsigned right = 0;
    for (size_t i = 0; i < places.size(); ++i) right |= places[i] == partition ? 1U << i : 0;
    if (right == 0) return misplaced();
    always_right_ &= right;
    if ((right & (right - 1)) == 0) ever_alone_right_ |= right;
    return source_.clock().now() > end_ ? unsampled() : learn_form(record);
  }

  Status learn_form(const protocol::RecordView& record) {
    const Result<std::optional<Decoded>> found = decoder_.interpret(record, Side::key, kSearchedBytesMax);
    if (!found) return undecoded();
    if (!*found) {
      spellings_.insert(plain_key(key_, decoder_.format_of(Side::key)));
      return ok();
    }
    const Decoded& decoded = **found;
    if (!decoded.frame) {
      if (const auto bytes = number_bytes(key_, *format_named(decoded.format))) spellings_.insert(*bytes);
      return ok();
    }
    const Payload& payload = decoded.frame->payload;
    const Result<Encoded> again = encode_text(*decoded.schema, decoded.json, decoded.type());
    if (decoded.format == "json-schema" || !again ||
        (payload.in_header ? "" : again->indexes) + again->bytes != payload.bytes)
      return doubt("the bytes of a key depend on the serializer that wrote it");
    return add_form({decoded.frame->id, decoded.type(), payload.in_header.has_value()}, *decoded.schema);
  }

  Status add_form(const Form& form, const Schema& schema) {
    if (std::find(forms_.begin(), forms_.end(), form) != forms_.end()) return ok();
    if (forms_.size() == kFormsMax) return doubt("the keys have many schemas");
    forms_.push_back(form);
    if (const Result<Encoded> own = encode_text(schema, key_, form.type))
      spellings_.insert((form.is_in_header ? "" : id_bytes(form.id) + own->indexes) + own->bytes);
    return ok();
  }

  // The ID is a part of the key's bytes, and the samples may lack a version.
  Status add_other_versions() {
    if (forms_.empty()) return ok();
    const std::string subject = subject_of(decoder_.topic(), Side::key);
    const Result<Registry::Version> latest = registry_->version_of(subject, Registry::kLatest);
    if (!latest) return is_absence(latest.error()) ? ok() : undecoded();
    if (latest->number > kVersionsMax) return doubt("the keys have many schemas");
    const std::vector<Form> sampled = forms_;
    for (int32_t number = 1; number <= latest->number; ++number) {
      const auto version = number == latest->number ? latest : registry_->version_of(subject, number);
      const auto schema = version ? registry_->find({version->id}, subject) : version.error();
      if (!schema && is_absence(schema.error())) continue;
      if (!schema || source_.clock().now() > end_) return undecoded();
      for (const Form& form : sampled) TRY(add_form({{version->id}, form.type, form.is_in_header}, **schema));
    }
    return ok();
  }

  TopicSource& source_;
  Registry* const registry_;
  const std::string& key_;
  Decoder decoder_;
  const TimePoint end_;
  BatchReader reader_;
  std::set<int32_t> window_keys_;  // hashes
  size_t oldest_keys_ = 0;
  unsigned always_right_ = kJava | kLibrdkafka | kSarama, ever_alone_right_ = 0;
  std::vector<Form> forms_;
  std::set<std::string> spellings_;  // the bytes that the wanted key may have
};

}  // namespace

KeyPartitions key_partitions(TopicSource source, Registry* registry, const std::string& topic, Format format,
                             const std::string& key) {
  if (source.partition_count() == 1) return {};
  const Result<std::set<int32_t>> found = KeySurvey(source, registry, topic, format, key).run();
  if (!found) return {{}, "The search reads all partitions, because " + found.error().context + "."};
  if (std::ssize(*found) == source.partition_count()) return {};
  return {*found, (found->size() == 1 ? "The search reads only partition " : "The search reads only the partitions ") +
                      join(*found, ", ", [](int32_t one) { return std::to_string(one); }) +
                      ", where samples of the topic show that this key belongs."};
}

}  // namespace millrace::browse

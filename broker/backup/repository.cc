#include "broker/backup/repository.h"

#include <algorithm>

#include "broker/base/crc32c.h"
#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/storage/disk/text_lines.h"

namespace millrace::backup {

namespace {

using storage::parse_number;
using tiering::hex_of;

constexpr const char* kBackupsFolder = "backups/";
constexpr size_t kLabelBytesMax = 64 << 10;
constexpr size_t kNamesInMessageMax = 10;

// Returns the parts of the key's last component before and after its first '_'.
std::pair<std::string_view, std::string_view> parts_of(std::string_view key) {
  key.remove_prefix(key.rfind('/') + 1);
  const size_t at = std::min(key.find('_'), key.size());
  return {key.substr(0, at), key.substr(std::min(at + 1, key.size()))};
}

Task<Result<Bytes>> read_section(Bucket& bucket, std::string key, size_t bytes_max, ObjectId id) {
  return bucket.read_verified(std::move(key), {0, bytes_max}, [id](const Bytes& bytes) -> Result<Bytes> {
    TRY(tiering::decode_section<std::string>(bytes.view(), id));
    return bytes;
  });
}

bool has_topic(const Point& point, const std::string& name) {
  const metadata::TopicImage* const topic = point.image->find_topic(name);
  return topic != nullptr && is_backed_up(*topic);
}

// Goes back in growing steps until a point has the topic, and then bisects. A short-lived topic can lie between two
// steps.
Task<Result<PointPointer>> newest_with_topic(Repository& repository, const std::vector<PointName>& names,
                                             const std::string& topic) {
  constexpr size_t kStepsMax = 64;
  size_t lacks = names.size(), has = 0;
  PointPointer found;
  for (size_t step = 1; found ? has + 1 < lacks : lacks > 0; step = std::min(2 * step, names.size() / kStepsMax + 1)) {
    const size_t next = found ? (has + lacks) / 2 : lacks - std::min(step, lacks);
    const Result<PointPointer> point = co_await repository.read_point(names[next].time);
    if (!point && point.error().code != Errc::not_found) co_return point.error();
    const bool is_match = point && has_topic(**point, topic);
    (is_match ? has : lacks) = next;
    if (is_match) found = *point;
  }
  if (found) co_return found;
  co_return Error{Errc::invalid_argument, "no restore point with the topic " + printable(topic) +
                                              " was found; if it existed only briefly, specify a time"};
}

}  // namespace

std::string PointName::key() const { return "points/" + std::to_string(time) + (is_consistent ? "" : "_inconsistent"); }
std::string Pin::key() const { return "pins/" + hex_of(restore) + "_" + std::to_string(point); }
std::string pack_key(const ObjectId& id) {
  return "packs/" + std::to_string(id.sequence) + "_" + std::to_string(id.random);
}

std::optional<ObjectId> parse_pack_key(std::string_view key) {
  const auto [sequence, random] = parts_of(key);
  const ObjectId id{parse_number<int64_t>(sequence).value_or(0), parse_number<uint64_t>(random).value_or(0)};
  return pack_key(id) == key ? std::optional(id) : std::nullopt;
}

Bucket tiers_of_point(const Context& context, const Point& point) {
  return {*context.store, *context.uploads, point.image->cluster_id + "/",
          [image = point.image](const Uuid& tier) { return origins_of(*image, tier); }};
}

Repository::Repository(const Context& context, const Uuid& backup)
    : id(backup), bucket(*context.store, *context.uploads, kBackupsFolder + hex_of(backup) + "/") {}

Task<Result<std::vector<PointName>>> Repository::list_points() {
  CO_TRY_ASSIGN(const Keys keys, co_await list_all(bucket, "points/"));
  std::vector<PointName> names;
  for (const auto& entry : keys) {
    const auto parts = parts_of(entry.key);
    const PointName name{parse_number<int64_t>(parts.first).value_or(0), parts.second.empty()};
    if (name.key() == entry.key) names.push_back(name);
  }
  std::sort(names.begin(), names.end(), [](const PointName& a, const PointName& b) { return a.time < b.time; });
  co_return names;
}

Task<Result<std::vector<Pin>>> Repository::list_pins() {
  CO_TRY_ASSIGN(const Keys keys, co_await list_all(bucket, "pins/"));
  std::vector<Pin> pins;
  for (const auto& entry : keys) {
    const auto parts = parts_of(entry.key);
    const Pin one{tiering::uuid_from_hex(parts.first).value_or(Uuid()),
                  parse_number<int64_t>(parts.second).value_or(0)};
    if (one.key() == entry.key) pins.push_back(one);
  }
  co_return pins;
}

Task<Result<PointPointer>> Repository::read(std::string key, Timestamp time) {
  const ObjectId seed{time};
  CO_TRY_ASSIGN(const Bytes bytes, co_await read_section(bucket, key, objects::kObjectBytesMax, seed));
  Result<PointPointer> point = decode_point(bytes, time);
  if (!point)
    point.error().context = "the restore point of " + words_for(time) + " is unreadable: " + point.error().to_string();
  co_return point;
}

Task<Result<PointPointer>> Repository::read_point(Timestamp time) {
  const PointName consistent{time, true}, inconsistent{time, false};
  const Result<PointPointer> first = co_await read(consistent.key(), time);
  if (first || first.error().code != Errc::not_found) co_return first;
  const Result<PointPointer> second = co_await read(inconsistent.key(), time);
  co_return second || second.error().code != Errc::not_found ? second : first;
}

Task<Result<PointPointer>> Repository::read_pinned(const metadata::Restore& restore) {
  const Pin own{restore.id, restore.point};
  Result<PointPointer> pinned = co_await read(own.key(), own.point);
  if (pinned || !is_damage(pinned.error())) co_return pinned;
  co_return co_await read_point(own.point);
}

// The owner deletes all expired points before it looks for pins. So either it sees the pin, or this sees no such point.
Task<Status> Repository::pin(Uuid restore, PointPointer point) {
  const Pin own{restore, point->time};
  CO_TRY_ASSIGN(const Bytes bytes, encode_point(*point));
  CO_TRY(co_await bucket.put(own.key(), bytes));
  CO_TRY_ASSIGN(const std::vector<PointName> names, co_await list_points());
  if (!names.empty() && names.front().time <= own.point) co_return ok();
  CO_TRY(co_await bucket.remove(own.key()));
  co_return Error{Errc::not_found, "the restore point of " + words_for(own.point) + " has just expired"};
}

Task<Status> Repository::unpin(Uuid restore) {
  CO_TRY_ASSIGN(const std::vector<Pin> pins, co_await list_pins());
  for (const Pin& one : pins) {
    if (one.restore != restore) continue;
    CO_TRY(co_await bucket.remove(one.key()));
  }
  co_return ok();
}

Catalog::Catalog(const Context& context)
    : bucket(*context.store, *context.uploads, kBackupsFolder), context_(context) {}

std::string Catalog::key_of(const BackupLabel& label) {
  return "labels/" + hex_of(label.id) + "_" + std::to_string(crc32c(as_bytes(label.name)));
}

Completion<Status> Catalog::add(const BackupLabel& label) {
  return bucket.put(key_of(label), tiering::encode_section(std::string(encode_value(label).text()), {}));
}

Task<Status> Catalog::remove(Uuid id) {
  CO_TRY_ASSIGN(const Keys keys, co_await list_all(bucket, "labels/" + hex_of(id)));
  for (const auto& entry : keys) {
    CO_TRY(co_await bucket.remove(entry.key));
  }
  co_return ok();
}

Task<Result<std::vector<BackupLabel>>> Catalog::list() {
  CO_TRY_ASSIGN(const Keys keys, co_await list_all(bucket, "labels/"));
  std::vector<BackupLabel> labels;
  Task<Status> reads = in_order<Result<Bytes>>(
      keys.size(), kParallelReads, [&](size_t i) { return read_section(bucket, keys[i].key, kLabelBytesMax, {}); },
      [&](size_t i, const Result<Bytes>& bytes) -> Status {
        if (!bytes && !is_damage(bytes.error()) && bytes.error().code != Errc::unsupported_version)
          return bytes.error();
        const std::string body = bytes ? *tiering::decode_section<std::string>(bytes->view(), {}) : "";
        const std::optional<Uuid> id = tiering::uuid_from_hex(parts_of(keys[i].key).first);
        if (id) labels.push_back(decode_value<BackupLabel>(as_bytes(body)).value_or({.id = *id}));
        return ok();
      });
  CO_TRY(co_await reads);
  co_return labels;
}

Task<Result<std::set<Uuid>>> Catalog::find(std::string source) {
  std::set<Uuid> found;
  if (source.empty()) {
    found.insert(context_.backup().id);
    if (found.begin()->is_zero()) co_return Error{Errc::invalid_argument, "this cluster has no backup"};
    co_return found;
  }
  CO_TRY_ASSIGN(const std::vector<BackupLabel> labels, co_await list());
  std::set<std::string> others;
  for (BackupLabel label : labels) {
    if (label.name == source) found.insert(label.id);
    if (others.size() < kNamesInMessageMax)
      others.insert(label.name.empty() ? label.id.to_string() : std::move(label.name));
  }
  if (const Result<Uuid> id = Uuid::parse(source); id && found.empty()) found.insert(*id);
  if (!found.empty()) co_return found;
  co_return Error{Errc::invalid_argument,
                  printable("there is no backup named " + source + " in this bucket and prefix" +
                            (others.empty() ? "" : "; it has " + join(others, ", ")))};
}

Task<Result<Selection>> Catalog::select(Selector selector) {
  CO_TRY_ASSIGN(const std::set<Uuid> candidates, co_await find(selector.source));
  Selection selection;
  std::vector<PointName> best;
  Timestamp first = INT64_MAX;
  bool has_any = false;
  for (const Uuid& id : candidates) {
    Repository candidate(context_, id);
    CO_TRY_ASSIGN(std::vector<PointName> names, co_await candidate.list_points());
    has_any = has_any || !names.empty();
    std::erase_if(names, [&](const PointName& name) { return !name.is_consistent && !selector.allows_inconsistent; });
    if (!names.empty()) first = std::min(first, names.front().time);
    std::erase_if(names, [&](const PointName& name) { return selector.time >= 0 && name.time > selector.time; });
    if (names.empty() || (!best.empty() && names.back().time < best.back().time)) continue;
    best = std::move(names);
    selection.backup = id;
  }
  if (first == INT64_MAX)
    co_return Error{Errc::invalid_argument, has_any ? "the backup has only inconsistent restore points"
                                                    : "the backup has no restore point in this bucket and prefix"};
  if (best.empty())
    co_return Error{Errc::invalid_argument, "the first recoverable time is " + words_for(first) + ", which is after " +
                                                words_for(selector.time)};

  Repository repository(context_, selection.backup);
  Task<Result<PointPointer>> read = selector.topic.empty() || selector.time >= 0
                                        ? repository.read_point(best.back().time)
                                        : newest_with_topic(repository, best, selector.topic);
  CO_TRY_ASSIGN(selection.point, co_await read);
  if (selector.topic.empty() || has_topic(*selection.point, selector.topic)) co_return selection;
  co_return Error{Errc::invalid_argument, "the restore point of " + words_for(selection.point->time) +
                                              " has no topic " + printable(selector.topic)};
}

}  // namespace millrace::backup

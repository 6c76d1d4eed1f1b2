#include "tests/sim/archive.h"

#include <algorithm>
#include <set>

#include "tests/sim/cluster.h"

#include "broker/metadata/image/recovery.h"
#include "broker/protocol/batch_header.h"
#include "broker/tiering/keys.h"

namespace millrace::sim {
namespace {

metadata::RemoteLog remote_log_in(const metadata::ClusterImage& image, const Place& place) {
  const metadata::TopicImage* topic = image.find_topic(place.first);
  if (topic == nullptr) return {};
  const auto log = find_remote_log(image, {metadata::tier_id_of(topic->config), PartitionIndex{place.second}});
  return log == nullptr ? metadata::RemoteLog() : *log;
}

}  // namespace

metadata::RemoteLog Archive::remote_log(const Place& place) const { return remote_log_in(cluster_.image(), place); }

const Bytes* Archive::find(const std::string& key) {
  const auto& objects = cluster_.world().bucket->objects;
  if (const auto found = objects.find(cluster_.world().bucket_folder + key); found != objects.end())
    return &found->second;
  if (const auto found = lost_.find(key); found != lost_.end()) return &found->second;
  const Uuid tier = tiering::log_of(key)->tier;
  for (const std::string& origin : origins_of(cluster_.image(), tier)) {  // of a restore that is still copying
    const auto found = objects.find(origin + key.substr(tiering::tier_prefix(tier).size()));
    if (found != objects.end()) return &found->second;
  }
  cluster_.world().trace.violation("committed objects exist", key);
  return nullptr;
}

std::optional<tiering::Manifest> Archive::read_manifest(const metadata::RemoteLogId& log,
                                                        const metadata::ObjectId& id) {
  const Bytes* bytes = find(tiering::manifest_key(log, id));
  if (bytes == nullptr) return std::nullopt;
  Result<tiering::Manifest> manifest = tiering::decode_section<tiering::Manifest>(bytes->view(), id);
  if (manifest) return *std::move(manifest);
  cluster_.world().trace.violation("committed objects are intact", tiering::manifest_key(log, id));
  return std::nullopt;
}

// Leaves out the pages and objects that end at or before `from`.
Archive::Listed Archive::list(const metadata::RemoteLog& log, Offset from) {
  Listed listed;
  const auto root = log.empty() ? std::nullopt : read_manifest(log.id, log.manifest);
  if (!root) return listed;
  from = std::max(from, log.all.base);
  const auto add = [&](const metadata::ObjectId& id, const tiering::Manifest& manifest) {
    listed.manifests.push_back(tiering::manifest_key(log.id, id));
    for (const tiering::ObjectEntry& object : manifest.objects) {
      if (object.span.end > from) listed.objects.push_back(object);
    }
  };
  for (const tiering::PageEntry& entry : root->pages) {
    if (entry.span.end <= from) continue;
    if (const auto page = read_manifest(log.id, entry.id)) add(entry.id, *page);
  }
  add(log.manifest, *root);
  return listed;
}

bool Archive::has_all_objects(const Place& place, Offset from) {
  const World& world = cluster_.world();
  const metadata::RemoteLog log = remote_log(place);
  const std::vector<tiering::ObjectEntry> objects = list(log, from).objects;
  return !objects.empty() && std::all_of(objects.begin(), objects.end(), [&](const tiering::ObjectEntry& object) {
    return world.bucket->objects.contains(world.bucket_folder + tiering::key_of(log.id, object));
  });
}

void Archive::image_changed(const metadata::ClusterImage& before, const metadata::ClusterImage& now) {
  Trace& trace = cluster_.world().trace;
  for (const SimTopic& topic : cluster_.topics()) {
    for (int32_t p = 0; p < topic.partitions; ++p) {
      const Place place{topic.name, p};
      const metadata::RemoteLog old = remote_log_in(before, place), log = remote_log_in(now, place);
      if (log == old) continue;
      trace.line("the bucket has " + to_string(place) + " from offset " + std::to_string(log.start.value()) + " to " +
                 std::to_string(log.end().value()) + " in sequence " + std::to_string(log.sequence));
      if (log.start > old.start) trace.count("tiers: commits of a later start");
      if (log.end() < old.end()) trace.violation("committed uploads survive", to_string(place));
      for (const tiering::ObjectEntry& object : list(log, old.end()).objects) take(place, log, object);
    }
  }
}

void Archive::take(const Place& place, const metadata::RemoteLog& log, const tiering::ObjectEntry& object) {
  Trace& trace = cluster_.world().trace;
  const std::string key = tiering::key_of(log.id, object);
  const Bytes* bytes = find(key);
  if (bytes == nullptr) return;
  trace.count("tiers: objects committed");
  const Bytes batches = bytes->slice(object.blocks_at, bytes->size() - object.blocks_at);
  const StoredRange range = stored_in(batches, object.span.base.value());
  if (range.end != object.span.end.value()) return trace.violation("committed objects are intact", key);
  Uploaded& uploaded = uploaded_[place];
  for (const Stored& stored : range.records) {
    cluster_.truth().note(place, stored, key);
    uploaded.records.emplace(stored.offset, stored);
  }
  for (size_t at = 0; at < batches.size();) {
    const auto header = protocol::BatchHeader::decode(batches.data() + at);
    at += uploaded.batch_bytes[header.last_offset()] = header.total_bytes();
  }
}

uint64_t Archive::bytes_between(const Place& place, Offset from, Offset below) {
  const auto& batches = uploaded_[place].batch_bytes;
  uint64_t bytes = 0;
  for (auto at = batches.lower_bound(from); at != batches.end() && at->first < below; ++at) bytes += at->second;
  return bytes;
}

void Archive::verify() {
  Trace& trace = cluster_.world().trace;
  for (const std::string& key : cluster_.world().bucket->rewritten_keys) trace.violation("a key has one content", key);
  for (const auto& [id, log] : tiers_of(cluster_.image()).logs) {
    Offset end = log->all.base;
    uint64_t bytes = 0;
    for (const tiering::ObjectEntry& object : list(*log, Offset{0}).objects) {
      if (find(tiering::key_of(id, object)) == nullptr || object.span.base != end) break;
      end = object.span.end;
      bytes += object.span.bytes;
    }
    if (end == log->end() && bytes == log->all.bytes) continue;
    trace.violation("a manifest matches its summary", tiering::manifest_key(id, log->manifest) + " lists " +
                                                          std::to_string(bytes) + " consecutive bytes up to offset " +
                                                          std::to_string(end.value()));
  }
}

std::string Archive::any_garbage() {
  const std::string& folder = cluster_.world().bucket_folder;
  std::set<std::string> keys;
  for (const auto& [key, bytes] : cluster_.world().bucket->objects) {
    if (key.starts_with(folder + "tiers/")) keys.insert(key.substr(folder.size()));
  }
  for (const auto& [name, topic] : cluster_.image().topics()) {
    for (int32_t p = 0; p < std::ssize(topic->partitions); ++p) {
      const metadata::RemoteLog log = remote_log({name, p});
      const Listed listed = list(log, Offset{0});
      for (const std::string& key : listed.manifests) keys.erase(key);
      for (const tiering::ObjectEntry& object : listed.objects) keys.erase(tiering::key_of(log.id, object));
      // An object of the next sequence is not an orphan yet, because it may still be committed.
      const metadata::RemoteLogId id{metadata::tier_id_of(topic->config), PartitionIndex{p}};
      std::erase_if(keys, [&, prefix = tiering::log_prefix(id)](const std::string& key) {
        const auto object = key.starts_with(prefix) ? tiering::parse_key(id, key) : std::nullopt;
        return object && object->id.sequence == log.sequence + 1;
      });
    }
  }
  return keys.empty() ? "" : *keys.begin();
}

std::map<std::string, Bytes> Archive::lose_all() {
  World& world = cluster_.world();
  world.trace.line("the bucket is emptied");
  for (const auto& [key, bytes] : world.bucket->objects) {
    if (key.starts_with(world.bucket_folder)) lost_[key.substr(world.bucket_folder.size())] = bytes;
  }
  return std::exchange(world.bucket->objects, {});
}

void Archive::lose_manifest(const Place& place) {
  World& world = cluster_.world();
  const metadata::RemoteLog log = remote_log(place);
  const std::vector<std::string> keys = list(log, Offset{0}).manifests;
  if (keys.empty()) return;
  const std::string& key = world.random.chance(2) ? keys.back() : keys[world.random.below(keys.size())];
  const auto object = world.bucket->objects.extract(cluster_.world().bucket_folder + key);
  if (!object) return;
  lost_[key] = object.mapped();
  world.trace.line("the bucket loses " + key + " of " + to_string(place));
  world.trace.count("tiers: manifests lost");
  // A leader that must continue from the bucket without the manifest does not know the earlier producers.
  const bool may_continue = cluster_.scope().has_unclean_elections || cluster_.scope().has_power_cuts;
  if (may_continue && key == keys.back()) cluster_.truth().started_over(place, log.end().value());
}

}  // namespace millrace::sim

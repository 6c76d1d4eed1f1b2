#include "broker/backup/stored_objects.h"

#include <algorithm>

#include "broker/base/crc32c.h"

namespace millrace::backup {

namespace {

constexpr size_t kListedKeysMax = 4'000'000;

Error too_many_keys(const std::string& prefix) {
  return {Errc::overloaded, "there are too many objects under " + prefix};
}

void add_objects(StoredObjects& all, const tiering::Manifest& manifest, const ObjectId& id, Offset from) {
  all.push_back({.name = {.id = id}});
  for (const tiering::ObjectEntry& one : manifest.objects) {
    if (one.span.end <= from) continue;
    all.push_back(
        {{one.id, true, one.span.base, one.span.end, one.last_epoch, one.previous}, one.blocks_at + one.span.bytes});
  }
}

Result<Bytes> verified_batches(const Bytes& bytes, const ObjectId& id) {
  using tiering::decode_section;
  TRY_ASSIGN(const auto entry, decode_section<tiering::ObjectEntry>(bytes.view(), id));
  if (entry.block_position(entry.blocks.size()) != bytes.size() || entry.aborted_at > entry.history_at ||
      entry.history_at > entry.blocks_at) {
    return Error{Errc::corrupt, "its size is wrong"};
  }
  if (entry.aborted_at < entry.history_at)
    TRY(decode_section<tiering::AbortedList>(bytes.view().subspan(entry.aborted_at), id));
  if (entry.history_at < entry.blocks_at)
    TRY(decode_section<storage::LogHistory>(bytes.view().subspan(entry.history_at), id));
  for (size_t i = 0; i < entry.blocks.size(); ++i) {
    if (crc32c(bytes.view().subspan(entry.block_position(i), entry.blocks[i].bytes)) != entry.blocks[i].crc) {
      return Error{Errc::corrupt, "the checksum of its records is wrong"};
    }
  }
  return bytes.slice(entry.blocks_at, bytes.size() - entry.blocks_at);
}

}  // namespace

Task<Result<Keys>> list_all(Bucket& bucket, std::string prefix) {
  Keys all;
  std::string page;
  do {
    CO_TRY_ASSIGN(const objects::Listing listing, co_await bucket.list(prefix, page));
    all.insert(all.end(), listing.entries.begin(), listing.entries.end());
    if (all.size() > kListedKeysMax) co_return too_many_keys(prefix);
    page = listing.next_page;
  } while (!page.empty());
  co_return all;
}

Task<Status> check_exists(Bucket& bucket, std::string key) {
  Task<Result<Bytes>> read = bucket.read_verified(std::move(key), {0, 1}, [](const Bytes& bytes) { return bytes; });
  CO_TRY(co_await read);
  co_return ok();
}

Task<Status> LogListing::next() {
  objects.clear();
  while (true) {
    for (; page_ && position_ < page_->entries.size(); ++position_) {
      const auto& entry = page_->entries[position_];
      const std::optional<metadata::RemoteLogId> owner = tiering::log_of(entry.key);
      if (!owner) continue;
      if (!objects.empty() && *owner != log) co_return ok();
      log = *owner;
      if (const auto name = tiering::parse_key(log, entry.key)) objects.push_back({*name, entry.size});
    }
    if (page_ && page_->next_page.empty()) co_return ok();
    if (objects.size() > kListedKeysMax) co_return too_many_keys(tiering::log_prefix(log));
    const std::string token = page_ ? page_->next_page : "";
    CO_TRY_ASSIGN(page_, co_await bucket_.list(prefix_, token));
    position_ = 0;
  }
}

Result<StoredObjects> archive_of(const PartitionBackup& backup, const StoredObjects& listed, bool skips_gaps) {
  std::map<uint64_t, const StoredObject*> by_id;
  for (const StoredObject& object : listed) by_id.emplace(object.name.id.random, &object);
  StoredObjects chain;
  uint64_t wanted = backup.last_object;
  for (Offset end = backup.archived.end; end > backup.floor(); end = chain.back().name.base) {
    const auto found = by_id.find(wanted);
    const StoredObject* object = found != by_id.end() && found->second->name.end == end ? found->second : nullptr;
    if (object == nullptr) {
      if (!skips_gaps)
        return Error{Errc::not_found,
                     "the object with the records before offset " + std::to_string(end.value()) + " is missing"};
      for (const StoredObject& other : listed) {
        if (other.name.has_records && other.name.end < end && (object == nullptr || other.name.end >= object->name.end))
          object = &other;
      }
      if (object == nullptr) break;
    }
    wanted = chain.emplace_back(*object).name.previous;
  }
  std::reverse(chain.begin(), chain.end());
  return chain;
}

Task<Result<StoredObjects>> objects_of(Bucket& bucket, metadata::RemoteLog log) {
  StoredObjects all;
  CO_TRY_ASSIGN(const tiering::Manifest manifest, co_await bucket.read_manifest(log.id, log.manifest));
  for (const tiering::PageEntry& entry : manifest.pages) {
    if (entry.span.end <= log.all.base) continue;
    CO_TRY_ASSIGN(const tiering::Manifest page, co_await bucket.read_manifest(log.id, entry.id));
    add_objects(all, page, entry.id, log.all.base);
  }
  add_objects(all, manifest, log.manifest, log.all.base);
  co_return all;
}

Task<Result<Bytes>> read_batches(Bucket& bucket, const metadata::RemoteLogId& log, const StoredObject& object) {
  return bucket.read_verified(key_of(log, object.name), {0, object.bytes},
                              [id = object.name.id](const Bytes& bytes) { return verified_batches(bytes, id); });
}

}  // namespace millrace::backup

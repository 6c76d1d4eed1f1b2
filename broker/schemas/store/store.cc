#include "broker/schemas/store/store.h"

#include <algorithm>

namespace millrace::schemas {
namespace {

constexpr size_t kEntryOverhead = 512, kItemOverhead = 192;  // bytes in the nodes of the indexes

// Each owner pays for a shared schema, because each version has it in its record.
size_t bytes_of_version(const std::string& subject, const Entry& entry) {
  return kEntryOverhead + kItemOverhead * (1 + entry.definition.references.size()) + subject.size() +
         entry.definition.bytes();
}

}  // namespace

bool is_in_scope(std::string_view subject, std::string_view scope) {
  return scope == subject || scope == context_of(subject);
}

bool Store::apply(Update update) {
  const Key& key = update.key;
  if (!update.other_spelling.empty()) {
    std::pair spelling(key.text(), std::move(update.other_spelling));
    if (update.value) {
      spellings_.insert(std::move(spelling));
    } else {
      spellings_.erase(spelling);
    }
  }
  if (key.kind == Key::Kind::noop && update.value && unqualified(key.subject) == kHighestIdSubject)
    recorded_ids_[std::string(context_of(key.subject))] = int_in(*update.value, "id").value_or(0);
  switch (key.kind) {
    case Key::Kind::schema:
      if (!cleared_.empty()) cleared_.erase({key.subject, key.version});
      if (update.value) return put_version(update);
      remove_version(key.subject, key.version);
      break;
    case Key::Kind::config:
    case Key::Kind::mode:
      put_setting(update);
      break;
    case Key::Kind::delete_subject:
      if (update.value) delete_subject(key.subject, int_in(*update.value, "version").value_or(INT32_MAX));
      break;
    case Key::Kind::clear_subject:
      if (update.value) clear_deleted(key.subject);
      break;
    case Key::Kind::noop:
      if (update.value && key.subject == kTakeoverSubject) {
        takeover_ = {int_in(*update.value, "epoch").value_or(0),
                     std::max(takeover_.id, int_in(*update.value, "id").value_or(0))};
      }
      if (update.value) raise_highest_id(context_of(key.subject), int_in(*update.value, "id").value_or(0));
      break;
  }
  return true;
}

std::string_view Store::raise_highest_id(std::string_view context, int32_t id) {
  auto& [name, highest] = *highest_ids_.try_emplace(std::string(context), 0).first;
  highest = std::max(highest, id);
  return name;
}

void Store::update_indexes(Entry& entry, bool adds) {
  const auto update = [&](Index& index, uint64_t value) {
    if (adds) {
      index.emplace_hint(index.end(), std::pair(value, entry.serial), &entry);  // IDs usually ascend
    } else {
      index.erase({value, entry.serial});
    }
  };
  update(by_id_, static_cast<uint64_t>(entry.id));
  if (adds) {
    by_guid_.emplace(entry.guid, &entry);
  } else {
    const auto [begin, end] = by_guid_.equal_range(entry.guid);
    by_guid_.erase(std::find_if(begin, end, [&](const auto& one) { return one.second == &entry; }));
  }
  if (entry.serial <= sketched_serial_) update(by_sketch_, entry.sketch());
  for (const Reference& one : entry.definition.references) {
    const std::tuple place(qualified(entry.context, one.subject), one.version, entry.serial);
    if (adds) {
      by_reference_[place] = &entry;
    } else {
      by_reference_.erase(place);
    }
  }
  const size_t size = kEntryOverhead + entry.definition.bytes() + kItemOverhead * entry.definition.references.size();
  bytes_ = adds ? bytes_ + size : bytes_ - size;
}

bool Store::put_version(Update& update) {
  const Key& key = update.key;
  Entry& given = update.entry;
  given.context = raise_highest_id(context_of(key.subject), given.id);
  const auto is_given = [&](const Entry& one) {
    return one.id == given.id && one.guid == given.guid && one.definition.type == given.definition.type;
  };
  if (const Version* const old = find(key.subject, key.version); old != nullptr && !is_given(*old->entry))
    remove_version(key.subject, key.version);

  Entry* entry = nullptr;
  bool is_taken = false;
  for (const Entry* one : with_id(given.id)) {
    if (one->context != given.context) continue;
    is_taken = true;
    if (is_given(*one)) entry = &entries_.at(one->serial);
  }
  const bool is_conflict = is_taken && entry == nullptr;
  if (entry == nullptr) {
    given.serial = ++last_serial_;
    entry = &entries_.emplace_hint(entries_.end(), last_serial_, std::move(given))->second;
    update_indexes(*entry, /*adds=*/true);
  }
  auto& [subject, versions] = *subjects_.try_emplace(key.subject).first;
  Version& version = versions[key.version];
  if (version.owner != nullptr) refund(version.owner, bytes_of_version(subject, *entry));
  version = {entry, update.time, scalar_in(*update.value, "deleted") == "true",
             update.owner.empty() ? nullptr : charge(update.owner, bytes_of_version(subject, *entry))};
  if (entry->uses.emplace(subject, key.version).second) bytes_ += kItemOverhead + subject.size();
  return !is_conflict;
}

void Store::remove_version(const std::string& subject, int32_t version) {
  const Version* const found = find(subject, version);
  if (found == nullptr) return;
  Entry& entry = *found->entry;
  refund(found->owner, bytes_of_version(subject, entry));
  entry.uses.erase({subject, version});
  bytes_ -= kItemOverhead + subject.size();
  if (entry.uses.empty()) {
    update_indexes(entry, /*adds=*/false);
    entries_.erase(uint64_t{entry.serial});
  }
  const auto place = subjects_.find(subject);
  place->second.erase(version);
  if (place->second.empty()) subjects_.erase(place);
}

void Store::put_setting(const Update& update) {
  auto& all = update.key.kind == Key::Kind::mode ? modes_ : configs_;
  const std::string& scope = update.key.subject;
  if (const auto old = all.find(scope); old != all.end()) {
    const size_t bytes = kItemOverhead + scope.size() + old->second.json.size();
    settings_bytes_ -= bytes;
    refund(old->second.owner, bytes);
    all.erase(old);
  }
  if (!update.value) return;
  Setting& setting = all[scope] = {json_text_of(*update.value)};
  const size_t bytes = kItemOverhead + scope.size() + setting.json.size();
  settings_bytes_ += bytes;
  if (!update.owner.empty()) setting.owner = charge(update.owner, bytes);
}

const std::string* Store::charge(const std::string& owner, size_t bytes) {
  auto& [name, sum] = *owned_bytes_.try_emplace(owner, 0).first;
  sum += bytes;
  return &name;
}

void Store::refund(const std::string* owner, size_t bytes) {
  if (owner == nullptr) return;
  const auto found = owned_bytes_.find(*owner);
  ENSURE(found->second >= bytes);
  found->second -= bytes;
  if (found->second == 0) owned_bytes_.erase(found);
}

size_t Store::bytes_of(std::string_view owner) const {
  const auto found = owned_bytes_.find(owner);
  return found == owned_bytes_.end() ? 0 : found->second;
}

void Store::delete_subject(const std::string& subject, int32_t up_to) {
  const auto found = subjects_.find(subject);
  if (found == subjects_.end()) return;
  for (auto& [number, version] : found->second) version.is_deleted = version.is_deleted || number <= up_to;
}

void Store::clear_deleted(std::string_view scope) {
  std::vector<Key> deleted;
  for (auto at = subjects_.lower_bound(scope); at != subjects_.end() && at->first.starts_with(scope); ++at) {
    if (!is_in_scope(at->first, scope)) continue;
    for (const auto& [number, version] : at->second) {
      if (version.is_deleted) deleted.push_back({Key::Kind::schema, at->first, number});
    }
  }
  for (const Key& key : deleted) {
    remove_version(key.subject, key.version);
    cleared_.emplace(key.subject, key.version);
  }
}

const Versions& Store::versions(std::string_view subject) const {
  static const Versions kNone;
  const auto found = subjects_.find(subject);
  return found == subjects_.end() ? kNone : found->second;
}

const Version* Store::find(std::string_view subject, int32_t version) const {
  const Versions& all = versions(subject);
  const auto found = all.find(version);
  return found == all.end() ? nullptr : &found->second;
}

int32_t Store::highest_id(std::string_view context) const {
  const auto found = highest_ids_.find(context);
  return std::max(takeover_.id, found == highest_ids_.end() ? 0 : found->second);
}

const std::string* Store::setting(Key::Kind kind, std::string_view scope) const {
  const auto& all = kind == Key::Kind::mode ? modes_ : configs_;
  const auto found = all.find(scope);
  return found == all.end() ? nullptr : &found->second.json;
}

std::vector<std::string> Store::scopes_with_mode() const {
  std::vector<std::string> scopes;
  for (const auto& each : modes_) scopes.push_back(each.first);
  return scopes;
}

Entries Store::listed(const Index& index, uint64_t value) {
  Entries found;
  if (index.empty() || index.rbegin()->first.first < value) return found;  // as for each new ID of a load
  for (auto at = index.lower_bound({value, 0}); at != index.end() && at->first.first == value; ++at)
    found.push_back(at->second);
  return found;
}

Entries Store::with_id(int32_t id) const { return listed(by_id_, static_cast<uint64_t>(id)); }

Entries Store::with_sketch(uint64_t sketch) const {
  index_sketches(SIZE_MAX);
  return listed(by_sketch_, sketch);
}

bool Store::index_sketches(size_t count) const {
  auto at = entries_.upper_bound(sketched_serial_);
  for (; at != entries_.end() && count > 0; ++at, --count) {
    sketched_serial_ = at->first;
    by_sketch_[{at->second.sketch(), at->first}] = &at->second;
  }
  return at == entries_.end();
}

Entries Store::with_guid(const Uuid& guid) const {
  Entries found;
  for (auto [at, end] = by_guid_.equal_range(guid); at != end; ++at) found.push_back(at->second);
  std::sort(found.begin(), found.end(), [](const Entry* a, const Entry* b) { return a->serial < b->serial; });
  return found;
}

Entries Store::referrers(std::string_view subject, int32_t version) const {
  Entries found;
  const auto end = by_reference_.lower_bound({std::string(subject), version, UINT64_MAX});
  for (auto at = by_reference_.lower_bound({std::string(subject), version, 0}); at != end; ++at)
    found.push_back(at->second);
  return found;
}

void Store::add_tombstones(const Key& key, std::vector<NewRecord>& records) const {
  const std::string text = key.text();
  for (auto at = spellings_.lower_bound({text, ""}); at != spellings_.end() && at->first == text; ++at)
    records.push_back({at->second, std::nullopt});
  records.push_back({text, std::nullopt});
}

std::string Store::resolve(const std::string& subject) const {
  const std::string* const config = unqualified(subject).empty() ? nullptr : setting(Key::Kind::config, subject);
  if (config == nullptr || config->find("\"alias\"") == std::string::npos) return subject;
  const JsonNode fields = object_of(*config);
  const std::string_view alias = scalar_in(fields, "alias");
  return alias.empty() ? subject : qualified(context_of(subject), alias);
}

std::vector<NewRecord> Store::missing_records() const {
  constexpr size_t kRecordsMax = 2000;
  std::vector<NewRecord> records;
  for (const auto& highest : highest_ids_) {
    const auto recorded = recorded_ids_.find(highest.first);
    if (recorded != recorded_ids_.end() && recorded->second >= highest.second) continue;
    const Entries holders = with_id(highest.second);
    if (std::none_of(holders.begin(), holders.end(), [&](const Entry* one) { return one->context == highest.first; }))
      records.push_back(highest_id_record(highest.first, highest.second));
  }
  for (auto at = cleared_.begin(); at != cleared_.end() && records.size() < kRecordsMax; ++at)
    add_tombstones({Key::Kind::schema, at->first, at->second}, records);
  return records;
}

}  // namespace millrace::schemas

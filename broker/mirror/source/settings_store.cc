#include "broker/mirror/source/settings_store.h"

#include <algorithm>

namespace millrace::mirror {
namespace {

constexpr size_t kSettingsBytesMax = 1 << 20;
// New settings are stored before the metadata names them, and this broker's metadata may lag.
constexpr Duration kUnusedSettingsKept = std::chrono::minutes(5);

}  // namespace

SettingsStore::SettingsStore(const Context& context)
    : context_(context), directory_(io::join_path(context.data_directory, "mirrors")) {
  for (const io::DirectoryEntry& entry : context_.fs->list(directory_).value_or({})) {
    const Result<Uuid> id = Uuid::parse(entry.name);
    if (id) files_[*id] = context_.clock->now() + kUnusedSettingsKept;
    if (!id) static_cast<void>(context_.fs->remove(io::join_path(directory_, entry.name)).has_value());  // a torn write
  }
}

Status SettingsStore::save(const StoredSettings& settings) {
  TRY(context_.fs->create_directories(directory_));
  TRY(context_.fs->flush_directory(context_.data_directory));
  files_[settings.id] = context_.clock->now() + kUnusedSettingsKept;
  return io::write_file_atomically(*context_.fs, path_of(settings.id), metadata::encode_value(settings).text());
}

Result<StoredSettings> SettingsStore::load(const Uuid& id) const {
  TRY_ASSIGN(const std::string content, io::read_small_file(*context_.fs, path_of(id)));
  return metadata::decode_value<StoredSettings>(as_bytes(content));
}

Task<Result<Uuid>> SettingsStore::put(ConfigValues values) {
  if (values.empty()) co_return Uuid();
  const StoredSettings settings{context_.random->uuid(), std::move(values)};
  const Bytes body = metadata::encode_value(settings);
  if (body.size() > kSettingsBytesMax) co_return Error{Errc::invalid_config, "the client settings have at most 1 MiB"};
  const metadata::ImagePointer image = context_.image();
  std::vector<Task<Result<bool>>> calls;
  for (const BrokerId broker : image->alive_brokers())
    calls.push_back(context_.call<bool>(broker, Step::store_settings, body));
  size_t stored = 0;
  std::string problem;
  for (Task<Result<bool>>& call : calls) {
    const Result<bool> done = co_await call;
    if (done) ++stored;
    if (!done) problem = " (" + message_of(done.error()) + ")";
  }
  if (2 * stored > image->brokers.size()) co_return settings.id;
  co_return Error{Errc::timed_out, "too few brokers have stored the client settings" + problem};
}

Task<Result<ConfigValues>> SettingsStore::get(Uuid id) {
  if (id.is_zero()) co_return ConfigValues();
  if (const Result<StoredSettings> own = load(id)) co_return own->values;
  const std::vector<BrokerId> brokers = context_.image()->alive_brokers();
  for (const BrokerId broker : brokers) {
    if (broker == context_.config.self) continue;
    Task<Result<StoredSettings>> call =
        context_.call<StoredSettings>(broker, Step::load_settings, metadata::encode_value(id));
    const Result<StoredSettings> found = co_await call;
    if (!found || found->id != id) continue;
    if (const Status saved = save(*found); !saved)
      kLog.warn("could not store the client settings of a mirror", {{"error", saved.error().to_string()}});
    co_return found->values;
  }
  co_return Error{Errc::not_found, "no running broker has the mirror's client settings; set them again"};
}

Result<AccessPointer> SettingsStore::make_access(const Mirror& mirror, const ConfigValues& settings) const {
  TRY_ASSIGN(Spec spec, Spec::parse(mirror.properties));
  kafka_client::Transport transport{.network = context_.network,
                                    .loop = context_.loop,
                                    .random = context_.random,
                                    .client_id = "millrace-mirror-" + mirror.name};
  if (!settings.empty()) {
    if (!context_.use_settings) return Error{Errc::invalid_config, "this broker takes no client settings"};
    TRY(context_.use_settings(settings, spec.tenant_prefixes.has_value(), transport));
  }
  return AccessPointer(std::make_shared<const SourceAccess>(
      SourceAccess{mirror.properties, mirror.settings, std::move(spec), mirror.source_cluster, std::move(transport)}));
}

Task<Result<AccessPointer>> SettingsStore::access(std::string name) {
  const metadata::ImagePointer image = context_.image();
  const Mirror* const mirror = find_mirror(*image, name);
  if (mirror == nullptr) co_return Error{Errc::conflict, "mirror " + name + " was deleted"};
  const auto known = accesses_.find(name);
  if (known != accesses_.end() && known->second->settings == mirror->settings &&
      known->second->cluster_id == mirror->source_cluster && known->second->properties == mirror->properties) {
    co_return known->second;
  }
  CO_TRY_ASSIGN(const ConfigValues settings, co_await get(mirror->settings));
  CO_TRY_ASSIGN(const AccessPointer made, make_access(*mirror, settings));
  accesses_[name] = made;
  co_return made;
}

Task<Done> SettingsStore::fetch(Uuid id) {
  constexpr Duration kRetry = std::chrono::seconds(10);
  const Result<ConfigValues> found = co_await get(id);
  if (!found || !files_.contains(id)) co_await context_.sleep(kRetry);
  fetched_.erase(id);
  co_return {};
}

void SettingsStore::maintain(const metadata::ClusterImage& image) {
  const TimePoint now = context_.clock->now();
  std::set<Uuid> used;
  for (const auto& each : mirrors_of(image).by_name) {
    const Uuid id = each.second->settings;
    if (id.is_zero()) continue;
    used.insert(id);
    if (files_.contains(id)) files_[id] = now;
    if (!files_.contains(id) && fetched_.insert(id).second) fetches_.add(fetch(id));
  }
  std::erase_if(accesses_, [&](const auto& each) { return find_mirror(image, each.first) == nullptr; });
  std::erase_if(files_, [&](const auto& file) {
    if (used.contains(file.first) || file.second > now) return false;
    const Status removed = context_.fs->remove(path_of(file.first));
    return removed || removed.error().code == Errc::not_found;
  });
}

}  // namespace millrace::mirror

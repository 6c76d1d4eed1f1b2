// Turns the volumes of pods into directories.

#include <nlohmann/json.hpp>

#include "broker/tls/base64.h"
#include "operator/local/pods.h"
#include "operator/local/private_file.h"

namespace millrace::local {

namespace {

bool stays_inside(const std::string& path) { return ("/" + path + "/").find("/../") == std::string::npos; }

Status write_secret(kube::Client& client, io::FileSystem& fs, const std::string& name_space, const Volume& volume,
                    const std::string& directory) {
  const Result<kube::Object> secret = client.get({"Secret", name_space, volume.object});
  if (!secret) return volume.is_optional && secret.error().code == Errc::not_found ? ok() : Status(secret.error());
  std::map<std::string, std::string> items = volume.items;
  if (items.empty()) {
    for (const auto& [key, value] : secret->at({"data"}).items()) items[key] = key;
  }
  for (const auto& [name, key] : items) {
    const std::string subject = "key " + key + " of " + secret->key().to_string();
    if (!secret->has({"data", key})) {
      if (volume.is_optional) continue;
      return Error{Errc::not_found, subject};
    }
    const std::optional<std::string> value = tls::from_base64(secret->text_at({"data", key}));
    if (!value) return Error{Errc::invalid_argument, subject + " is not base64"};
    if (name.empty() || !stays_inside(name)) {
      return Error{Errc::invalid_argument, subject + " needs a path inside its volume"};
    }
    const std::string path = std::string(directory).append("/").append(name);
    TRY(fs.create_directories(io::parent_path(path)));
    TRY(write_private_file(fs, path, *value));
  }
  return ok();
}

}  // namespace

Result<std::vector<Mount>> Pods::make_volumes(const kube::Object& pod) {
  TRY_ASSIGN(const std::vector<Volume> volumes, volumes_of(pod));
  const std::string home = pod_directory(pod.key());
  // A worker does not start unless the directory that it allows connectors to read exists.
  if (is_worker(pod)) TRY(options_.fs->create_directories(home + "/mnt/secrets"));
  // The key PREFIXNAME of a ConfigMap replaces its key NAME. On Kubernetes, a projected volume does that.
  const std::string prefix = pod.annotation("millrace.dev/config-prefix");
  std::vector<Mount> result;
  for (const Volume& volume : volumes) {
    std::string directory = io::join_path(io::join_path(home, "volumes"), volume.name);
    if (volume.name.empty() || !stays_inside(volume.name)) {
      return Error{Errc::invalid_argument, "'" + volume.name + "' is not a valid name for a volume"};
    }
    if (volume.mount_path.starts_with("/mnt/") && stays_inside(volume.mount_path)) directory = home + volume.mount_path;
    if (volume.source == Volume::Source::claim) directory = place("volumes", pod.name_space(), volume.object);
    const bool is_secret = volume.source == Volume::Source::secret;
    if (is_secret) TRY(options_.fs->remove_all(directory));  // It may have lost keys since the last start.
    TRY(options_.fs->create_directories(directory));
    if (is_secret) TRY(write_secret(*options_.client, *options_.fs, pod.name_space(), volume, directory));
    if (volume.source == Volume::Source::config_map) {
      TRY_ASSIGN(const kube::Object map, options_.client->get({"ConfigMap", pod.name_space(), volume.object}));
      for (const auto& [name, text] : map.at({"data"}).items()) {
        if (!text.is_string() || name.find('/') != std::string::npos) continue;
        TRY_ASSIGN(const std::string local, localized(text.get<std::string>(), pod));
        const bool is_own = name.starts_with(prefix);
        if (!is_own && map.has({"data", prefix + name})) continue;
        const std::string file = is_own ? name.substr(prefix.size()) : name;
        TRY(io::write_file_atomically(*options_.fs, io::join_path(directory, file), local));
      }
    }
    if (!volume.mount_path.empty()) result.push_back({volume.mount_path, directory});
  }
  return result;
}

Status Pods::remove_volumes(const kube::Object& pod) {
  for (const char* name : {"volumes", "mnt"})
    TRY(options_.fs->remove_all(io::join_path(pod_directory(pod.key()), name)));
  return ok();
}

}  // namespace millrace::local

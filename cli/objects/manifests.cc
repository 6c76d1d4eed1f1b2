#include "cli/objects/manifests.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/tls/base64.h"

namespace millrace::cli {

namespace {

// Moves a Secret's stringData into data. An API server would do that too, but then keeps a key that a later manifest
// lacks.
kube::Object without_string_data(const kube::Object& secret) {
  kube::Json value = secret.json();
  const kube::Json strings = value["stringData"];
  value.erase("stringData");
  if (value["data"].is_null()) value["data"] = kube::Json::object();
  for (const auto& [key, text] : strings.items()) value["data"][key] = tls::to_base64(text.get<std::string>());
  return kube::Object(std::move(value));
}

}  // namespace

Result<std::vector<std::string>> manifest_files(io::FileSystem& fs, const std::string& path,
                                                std::vector<std::string_view> endings) {
  endings.insert(endings.end(), {".yaml", ".yml"});
  TRY_ASSIGN(const bool exists, fs.exists(path));
  if (!exists) return Error{Errc::not_found, path + " does not exist; -f takes a manifest or a directory of manifests"};
  const Result<std::vector<io::DirectoryEntry>> entries = fs.list(path);
  if (!entries) return std::vector<std::string>{path};  // a file
  std::vector<std::string> files;
  for (const io::DirectoryEntry& entry : *entries) {
    const auto fits = [&](std::string_view ending) { return entry.name.ends_with(ending); };
    if (!entry.is_directory && std::any_of(endings.begin(), endings.end(), fits)) {
      files.push_back(io::join_path(path, entry.name));
    }
  }
  std::sort(files.begin(), files.end());
  if (files.size() > kManifestFilesMax) return Error{Errc::overloaded, path + ": more than 10,000 manifests"};
  return files;
}

Result<std::vector<api::Manifest>> load_manifests(io::FileSystem& fs, const std::string& path,
                                                  const std::string& name_space) {
  TRY_ASSIGN(const std::vector<std::string> files, manifest_files(fs, path));
  std::vector<api::Manifest> result;
  std::string problems;
  for (const std::string& file : files) {
    const Result<std::string> text = io::read_small_file(fs, file);
    Result<std::vector<api::Manifest>> read =
        text ? api::read_manifests(file, *text, name_space) : Error{text.error().code, text.error().to_string()};
    if (!read) {
      problems += (problems.empty() ? "" : "\n") + read.error().context;
      continue;
    }
    std::move(read->begin(), read->end(), std::back_inserter(result));
  }
  if (!problems.empty()) return Error{Errc::invalid_argument, problems};
  if (result.empty()) return Error{Errc::invalid_argument, path + " contains no manifest; put *.yaml files there"};
  TRY(api::check_manifests_together(result));
  for (api::Manifest& manifest : result) {
    if (manifest.object.kind() == "Secret") manifest.object = without_string_data(manifest.object);
  }
  return result;
}

}  // namespace millrace::cli

#pragma once

#include <string>
#include <vector>

#include "broker/io/file_system.h"
#include "operator/api/manifest.h"

namespace millrace::cli {

inline constexpr size_t kManifestFilesMax = 10'000;
inline constexpr std::string_view kManager = "millrace-cli";  // the manager of applied fields

// The file at `path`, or the files of a directory that end in .yaml, .yml or one of `endings`, sorted by name. Errors,
// with complete messages: not_found, overloaded.
Result<std::vector<std::string>> manifest_files(io::FileSystem& fs, const std::string& path,
                                                std::vector<std::string_view> endings = {});

// Reads the manifests of a file, or of all *.yaml and *.yml files in a directory, sorted by name. `name_space` is for
// objects without a namespace. Errors, with complete messages: not_found; those of read_manifests for all files
// together; invalid_argument if there is no manifest.
Result<std::vector<api::Manifest>> load_manifests(io::FileSystem& fs, const std::string& path,
                                                  const std::string& name_space);

}  // namespace millrace::cli

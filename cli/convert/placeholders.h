#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <string_view>

#include "cli/convert/convert.h"
#include "cli/convert/notes.h"

namespace millrace::convert {

using kube::Json;

// Rewrites the placeholders of config providers, ${PROVIDER:[PATH:]KEY}, in the properties of one KafkaConnect and its
// connectors. A placeholder becomes ${dir:/mnt/secrets/NAME:KEY} only if that resolves to the same text.
class Placeholders {
 public:
  // `connect` is Strimzi's KafkaConnect; null if it is not in the input.
  explicit Placeholders(const Source* connect);

  // Returns false, with a note that does not quote the value, if a placeholder remains that workers cannot resolve.
  bool rewrite(const std::string& property, Json& value, Notes& notes);
  // The Secrets that rewritten placeholders name.
  const std::set<std::string>& secrets() const { return secrets_; }

 private:
  // These return the new placeholder, or advice as the error's context.
  Result<std::string> translate(std::string_view provider, std::string_view path, std::string_view key);
  Result<std::string> from_api(std::string_view path, std::string_view key);
  Result<std::string> from_directory(std::string_view path, std::string_view key);
  Result<std::string> from_variable(std::string_view name);
  Result<std::string> reference(const std::string& secret, std::string_view key);

  const bool knows_providers_;
  std::map<std::string, std::string> providers_;  // classes by alias
  std::string name_space_;                        // of the old workers; "" while it is unknown
  Json attachments_;
  std::set<std::string> secrets_;
};

}  // namespace millrace::convert

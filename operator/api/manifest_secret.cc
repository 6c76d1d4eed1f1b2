#include "operator/api/manifest_secret.h"

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace millrace::api {

namespace {

constexpr size_t kSecretBytesMax = size_t{1} << 20;
constexpr size_t kSecretKeyLengthMax = 253;

bool is_alphanumeric_or(std::string_view others, std::string_view text) {
  return std::all_of(text.begin(), text.end(), [others](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || others.find(c) != std::string_view::npos;
  });
}

bool is_secret_key(std::string_view key) {
  return !key.empty() && key.size() <= kSecretKeyLengthMax && key != "." && !key.starts_with("..") &&
         is_alphanumeric_or("-_.", key);
}

// Returns the size of the decoded values.
size_t check_secret_values(const std::string& at, const kube::Json& values, std::vector<Problem>& problems) {
  size_t bytes = 0;
  for (const auto& [key, value] : values.items()) {
    // A typing error such as {password:hunter2} or {password: a,b} turns a value into a key, so these name no key.
    if (!is_secret_key(key)) {
      problems.push_back({at, "has an invalid key; a key consists of at most 253 letters, digits, '-', '_' and '.'"});
      continue;
    }
    if (value.is_null()) {
      problems.push_back({at, "has a key without a value; put each value in quotes"});
      continue;
    }
    const std::string below = std::string(at).append("/").append(key);
    if (!value.is_string()) {
      problems.push_back({below, "must be a string; put it in quotes"});
      continue;
    }
    std::string text = value.get<std::string>();
    if (at == "/stringData") {
      bytes += text.size();
      continue;
    }
    std::erase_if(text, [](char c) { return c == '\n' || c == '\r'; });
    const size_t digits = text.find_last_not_of('=') + 1;
    if (text.size() % 4 != 0 || text.size() - digits > 2 || !is_alphanumeric_or("+/", text.substr(0, digits))) {
      problems.push_back({below, "is not base64; use stringData for plain text"});
    }
    bytes += digits * 3 / 4;
  }
  return bytes;
}

}  // namespace

std::vector<Problem> secret_problems(const kube::Object& secret) {
  std::vector<Problem> problems;
  size_t bytes = 0;
  for (const auto& [name, value] : secret.json().items()) {
    if (value.is_null() || name == "apiVersion" || name == "kind") continue;
    const std::string at = "/" + name;
    if (name == "metadata") {
      if (secret.name().empty()) problems.push_back({"/metadata/name", "must be a string that is not empty"});
    } else if (name == "type") {
      if (!value.is_string()) problems.push_back({at, "must be a string"});
    } else if (name == "immutable") {
      if (!value.is_boolean()) problems.push_back({at, "must be a boolean"});
    } else if (name != "data" && name != "stringData") {
      problems.push_back({at, "is an unknown field; a Secret has its values in data or stringData"});
    } else if (!value.is_object()) {
      problems.push_back({at, "must be a map of keys to values"});
    } else {
      bytes += check_secret_values(at, value, problems);
    }
  }
  if (bytes > kSecretBytesMax) {
    problems.push_back({secret.has({"data"}) ? "/data" : "/stringData", "must have at most 1 MiB"});
  }
  return problems;
}

}  // namespace millrace::api

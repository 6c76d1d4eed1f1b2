#include "operator/kube/http/answers.h"

#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "broker/base/url.h"

namespace millrace::kube::http {

using kube::Json;
using kube::Object;

namespace {

// Names the disruption budgets that refused an eviction. The status message leaves them out.
std::string budgets_in(const Object& status) {
  std::string result;
  for (const Json& cause : status.at({"details", "causes"})) {
    if (cause.value("reason", "") == "DisruptionBudget") result += " " + cause.value("message", "");
  }
  return result;
}

}  // namespace

std::string selector_text(const std::map<std::string, std::string>& selector) {
  return percent_encoded(join(selector, ",", [](const auto& one) { return one.first + "=" + one.second; }));
}

std::string path_of(const kube::Kind& kind, std::string_view name_space, std::string_view name) {
  std::string path = kind.api_version.find('/') == std::string_view::npos ? "/api/" : "/apis/";
  path += kind.api_version;
  if (kind.scope == kube::Scope::name_space && !name_space.empty())
    path += "/namespaces/" + percent_encoded(name_space);
  path.append("/").append(kind.plural);
  if (!name.empty()) path += "/" + percent_encoded(name);
  return path;
}

Object trimmed(Json object) {
  if (const auto metadata = object.find("metadata"); metadata != object.end()) metadata->erase("managedFields");
  return Object(std::move(object));
}

Error error_of(int code, const Object& status, const std::string& about) {
  std::string said = status.text_at({"message"});
  if (said.empty()) said = "HTTP status " + std::to_string(code);
  const std::string reason = status.text_at({"reason"});
  const std::string context = about + ": " + said + budgets_in(status);
  // Server-side apply answers with status 500 to an unknown field, and to a value of another type.
  if (said.starts_with("failed to create typed patch object")) return {Errc::invalid_argument, context};
  if (code == 409) return {reason == "AlreadyExists" ? Errc::already_exists : Errc::conflict, context};
  static const std::map<int, Errc> kErrors{
      {400, Errc::invalid_argument},  {401, Errc::permission_denied}, {403, Errc::permission_denied},
      {404, Errc::not_found},         {405, Errc::invalid_argument},  {410, Errc::offset_out_of_range},
      {413, Errc::message_too_large}, {415, Errc::invalid_argument},  {422, Errc::invalid_argument},
      {429, Errc::overloaded},        {503, Errc::overloaded},        {504, Errc::timed_out}};
  return {kErrors.contains(code) ? kErrors.at(code) : Errc::io, context};
}

Result<Object> object_of(const HttpAnswer& answer, const std::string& about) {
  Json parsed = Json::parse(answer.body, nullptr, /*allow_exceptions=*/false);
  const bool is_good = answer.status >= 200 && answer.status < 300;
  if (!is_good) {
    Error error = error_of(answer.status, parsed.is_object() ? Object(parsed) : Object(), about);
    error.context += answer.hint;
    if (answer.retry_after) {
      error.context += " (the server asks to wait " + std::to_string(answer.retry_after->count()) + " s)";
    }
    return error;
  }
  if (!parsed.is_object()) return Error{Errc::malformed, about + ": the response is not a JSON object"};
  return trimmed(std::move(parsed));
}

}  // namespace millrace::kube::http

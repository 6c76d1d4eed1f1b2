#include "broker/schemas/client/client.h"

#include <nlohmann/json.hpp>

namespace millrace::schema_client {
namespace {

// Copying or printing a JSON value is recursive.
bool is_too_deep(std::string_view json) {
  int depth = 0;
  bool is_in_string = false;
  for (size_t i = 0; i < json.size() && depth <= kReplyDepthMax; ++i) {
    const char c = json[i];
    if (c == '\\') ++i;
    if (c == '"') is_in_string = !is_in_string;
    if (!is_in_string && (c == '[' || c == '{')) ++depth;
    if (!is_in_string && (c == ']' || c == '}')) --depth;
  }
  return depth > kReplyDepthMax;
}

Error refusal_of(int status, const nlohmann::json& body) {
  const auto message = body.find("message"), code = body.find("error_code");
  const auto with = [&](Errc errc, const std::string& otherwise) {
    return Error{errc, message != body.end() && message->is_string() ? message->get<std::string>() : otherwise};
  };
  const auto has_code = [&](int wanted) { return code != body.end() && *code == wanted; };
  const std::string plain = "the response has the HTTP status " + std::to_string(status);
  if (status == 401) return {Errc::io, "the credentials are missing or wrong"};
  if (status == 403) return with(Errc::permission_denied, "access is denied");
  if (status == 404) return with(Errc::not_found, "it does not exist");
  if (status == 409) return with(Errc::conflict, "the schema is incompatible");
  if (has_code(42205)) return with(Errc::policy_violation, plain);
  if (has_code(42206)) return with(Errc::in_use, plain);
  // A bare 500 may be due to one schema.
  const bool is_storage = has_code(50001) || has_code(50002) || has_code(50003) || has_code(50004);
  if (status == 408 || status == 429 || status > 500 || is_storage) return with(Errc::io, plain);
  return with(status / 100 == 4 ? Errc::invalid_argument : Errc::malformed, plain);
}

}  // namespace

Result<nlohmann::json> Client::send(const Call& call) const {
  const Result<Reply> reply = transport_(call);
  if (reply ? reply->body.size() > kReplyBytesMax : reply.error().code == Errc::message_too_large) {
    return Error{Errc::malformed, "the response is too large"};
  }
  if (!reply) {
    const Error& error = reply.error();
    const bool is_kept = error.code == Errc::unsupported_version || error.code == Errc::shutting_down;
    return Error{is_kept ? error.code : Errc::io, error.context.empty() ? error.to_string() : error.context};
  }
  if (is_too_deep(reply->body)) return Error{Errc::malformed, "the response is nested too deeply"};
  nlohmann::json body = nlohmann::json::parse(reply->body, nullptr, /*allow_exceptions=*/false);
  if (reply->status / 100 != 2) return refusal_of(reply->status, body);
  if (body.is_discarded()) return Error{Errc::malformed, "the response is not JSON"};
  return body;
}

Result<nlohmann::json> Client::get(const std::string& target) const { return send({"GET", target}); }

}  // namespace millrace::schema_client

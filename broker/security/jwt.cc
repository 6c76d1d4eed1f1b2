#include "broker/security/jwt.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "broker/base/strings.h"
#include "broker/base/text_file.h"
#include "broker/security/exchange.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"

namespace millrace::security {
namespace {

using Json = nlohmann::json;

Error bad_token(std::string why) { return {Errc::permission_denied, std::move(why)}; }

// Empty if the text is invalid.
std::string from_base64_url(std::string_view text) {
  std::string usual(text);
  std::replace(usual.begin(), usual.end(), '-', '+');
  std::replace(usual.begin(), usual.end(), '_', '/');
  usual.append((4 - usual.size() % 4) % 4, '=');
  return tls::from_base64(usual).value_or("");
}

Json parsed(std::string_view text) { return Json::parse(text, nullptr, /*allow_exceptions=*/false); }

std::string text_in(const Json& object, const std::string& name) {
  const auto found = object.find(name);  // finds nothing in other kinds of values
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

std::optional<Timestamp> time_in(const Json& object, const char* name) {
  constexpr double kSecondsMax = 1e12;
  const auto found = object.find(name);
  if (found == object.end() || !found->is_number()) return std::nullopt;
  return static_cast<Timestamp>(1000 * std::clamp(found->get<double>(), 0.0, kSecondsMax));
}

std::optional<tls::PublicKey> public_key_of(const Json& key) {
  const auto number = [&](const char* name) { return from_base64_url(text_in(key, name)); };
  const std::string kind = text_in(key, "kty");
  if (key.contains("use") && !key["use"].is_null() && key["use"] != "sig" && key["use"] != "") return std::nullopt;
  if (const auto uses = key.find("key_ops"); uses != key.end() && !uses->is_null()) {
    if (!uses->is_array() || std::find(uses->begin(), uses->end(), "verify") == uses->end()) return std::nullopt;
  }
  if (kind == "RSA") return tls::PublicKey::rsa(number("n"), number("e"));
  if (kind == "EC") return tls::PublicKey::elliptic(text_in(key, "crv"), number("x"), number("y"));
  return std::nullopt;
}

// Returns the key that has signed the token.
Result<const SigningKey*> check_signature(std::string_view token, const std::vector<std::string_view>& parts,
                                          const std::vector<SigningKey>& keys) {
  const Json header = parsed(from_base64_url(parts[0]));
  const std::string algorithm = text_in(header, "alg"), id = text_in(header, "kid");
  const std::string signature = from_base64_url(parts[2]);
  if (algorithm.empty() || algorithm == "none" || signature.empty()) return bad_token("the token is not signed");
  if (header.contains("crit")) return bad_token("the token demands an extension");
  // A token without an id gets one attempt, too: each costs the broker a verification.
  const auto key = std::find_if(keys.begin(), keys.end(), [&](const SigningKey& one) {
    return (one.id == id || keys.size() == 1) && (one.id == id || id.empty()) &&
           (one.algorithm.empty() || one.algorithm == algorithm);
  });
  if (key == keys.end()) return Error{Errc::not_found, "the issuer has no key '" + id + "' for " + algorithm};
  const std::string_view data = token.substr(0, parts[0].size() + 1 + parts[1].size());
  if (!key->key.verifies(algorithm, data, signature)) return bad_token("the signature is wrong");
  return &*key;
}

bool has_audience(const Json& claims, const std::vector<std::string>& wanted) {
  const auto is_wanted = [&](const Json& one) {
    return one.is_string() && std::count(wanted.begin(), wanted.end(), one.get<std::string>()) > 0;
  };
  const auto found = claims.find("aud");
  if (found == claims.end()) return false;
  return found->is_array() ? std::any_of(found->begin(), found->end(), is_wanted) : is_wanted(*found);
}

// The name of a claim may itself contain dots, as a URL does. Null if there is no such claim.
const Json* find_claim(const Json& object, std::string_view path) {
  if (const auto whole = object.find(path); whole != object.end()) return &*whole;
  for (size_t dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.', dot + 1)) {
    const auto outer = object.find(path.substr(0, dot));
    if (const Json* const inner = outer == object.end() ? nullptr : find_claim(*outer, path.substr(dot + 1)))
      return inner;
  }
  return nullptr;
}

// Whether the claim, or one that contains it, is a distributed claim of OpenID Connect.
bool is_distributed(const Json& claims, std::string_view path) {
  const auto names = claims.find("_claim_names");
  if (names == claims.end()) return false;
  for (size_t dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.', dot + 1)) {
    if (names->contains(path.substr(0, dot))) return true;
  }
  return names->contains(path);
}

// A token whose groups are not all known is refused, because an ACL may deny one of the others.
Result<UserGroups> groups_in(const Json& claims, const std::string& name) {
  if (name.empty()) return UserGroups();
  std::vector<std::string> groups;
  const Json* const claim = find_claim(claims, name);
  if (claim == nullptr || claim->empty()) {  // Null is empty, too.
    // Microsoft Entra ID uses both forms if a user has many groups.
    const auto has_groups = claims.find("hasgroups");
    const bool has_more = has_groups != claims.end() && *has_groups != false;
    if (is_distributed(claims, name) || (name == "groups" && has_more))
      return bad_token("the token only refers to the claim " + name +
                       ", perhaps because the user is in too many groups");
  } else if (claim->size() > kGroupsOfTokenMax) {
    return bad_token("the token has more than " + std::to_string(kGroupsOfTokenMax) + " groups");
  } else {
    for (const Json& group : *claim) {  // A single value is its own only element.
      if (!group.is_string() || claim->is_object()) return bad_token("the claim " + name + " is not a list of strings");
      groups.push_back(group.get<std::string>());
    }
  }
  std::ranges::sort(groups);
  groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
  return std::make_shared<const std::vector<std::string>>(std::move(groups));
}

}  // namespace

Result<std::vector<SigningKey>> parse_key_set(std::string_view json) {
  const Json set = parsed(normalize_text(json));
  if (!set.contains("keys") || !set["keys"].is_array()) return Error{Errc::malformed, "this is not a JSON Web Key Set"};
  std::vector<SigningKey> keys;
  for (const Json& one : set["keys"]) {
    if (keys.size() == kSigningKeysMax) break;
    std::optional<tls::PublicKey> key = public_key_of(one);
    if (!key) continue;
    const std::string numbers = text_in(one, "n") + " " + text_in(one, "x") + " " + text_in(one, "y");
    keys.push_back(
        {text_in(one, "kid"), text_in(one, "alg"), std::move(*key), tls::digest(tls::Hash::sha256, numbers)});
  }
  return keys;
}

Result<Claims> verify_token(std::string_view token, const std::vector<SigningKey>& keys, const TokenRules& rules,
                            Timestamp now_ms) {
  const std::vector<std::string_view> parts = split(token, '.');
  if (parts.size() != 3) return bad_token("the token is not a JSON Web Token");
  TRY_ASSIGN(const SigningKey* const key, check_signature(token, parts, keys));
  const Json claims = parsed(from_base64_url(parts[1]));
  const std::optional<Timestamp> expires = time_in(claims, "exp");
  if (!expires || !time_in(claims, "iat")) return bad_token("the token lacks the claim exp or iat");
  if (claims.contains("nbf") && !time_in(claims, "nbf")) return bad_token("the claim nbf of the token is not a number");
  const auto by_clock = [&](const char* what, Timestamp time) {
    return bad_token(what + std::to_string(std::abs(now_ms - time) / 1000) + " s by the broker's clock");
  };
  if (now_ms >= *expires + rules.skew_ms) return by_clock("the token has been expired for ", *expires);
  if (const Timestamp begins = time_in(claims, "nbf").value_or(0); now_ms < begins - rules.skew_ms) {
    return by_clock("the token becomes valid in ", begins);
  }
  if (!rules.issuer.empty() && text_in(claims, "iss") != rules.issuer) {
    return bad_token("the token is from issuer '" + text_in(claims, "iss") + "'");
  }
  if (!rules.audiences.empty() && !has_audience(claims, rules.audiences)) {
    return bad_token("the token is not for the audience " + rules.audiences.front());
  }
  std::string user = text_in(claims, rules.user_claim);
  if (user.find_first_not_of(" \t") == std::string::npos)
    return bad_token("the token lacks the claim " + rules.user_claim);
  TRY_ASSIGN(UserGroups groups, groups_in(claims, rules.groups_claim));
  return Claims{std::move(user), *expires, key->digest, std::move(groups)};
}

std::string issuer_of(std::string_view token) {
  const std::vector<std::string_view> parts = split(token, '.');
  return parts.size() == 3 ? text_in(parsed(from_base64_url(parts[1])), "iss") : "";
}

}  // namespace millrace::security

// libFuzzer program for the parsers of logins, keys and rules. The first byte of an input selects one.

#include <cstdint>

#include "broker/base/ensure.h"
#include "broker/base/strings.h"
#include "broker/security/jaas.h"
#include "broker/security/jwt.h"
#include "broker/security/plain.h"
#include "broker/security/principal_rules.h"
#include "broker/security/scram.h"
#include "broker/tls/base64.h"
#include "broker/tls/stores.h"

namespace millrace::security {
namespace {

// Lines are the client's messages. No input knows the password.
void try_scram(std::string_view text) {
  constexpr auto kMechanism = metadata::ScramMechanism::sha256;
  auto users = std::make_shared<metadata::Users>();
  users->by_name.put("user", metadata::User{.scram = {{kMechanism, scram_credential(kMechanism, "salt", 4096, "x")}}});
  const auto exchange =
      scram_exchange({.mechanism = kMechanism, .users = users, .token_secret = "s", .now_ms = 0, .nonce = "N"});
  for (const std::string_view message : split(text, '\n')) {
    const Step::Kind kind = exchange->step(message, false).kind;
    ENSURE(kind != Step::Kind::done);
    if (kind != Step::Kind::more) return;
  }
}

std::string to_base64url(std::string_view bytes) {
  std::string text = tls::to_base64(bytes);
  std::erase(text, '=');
  for (char& each : text) each = each == '+' ? '-' : each == '/' ? '_' : each;
  return text;
}

// Lines are a key set, and the three parts of a token before their encoding.
void try_token(std::string_view text) {
  const std::vector<std::string_view> lines = split(text, '\n');
  std::string token;
  for (size_t i = 1; i < lines.size(); ++i) token.append(i == 1 ? "" : ".").append(to_base64url(lines[i]));
  const std::vector<SigningKey> keys = parse_key_set(lines[0]).value_or(std::vector<SigningKey>());
  for (const std::string_view one : {text, std::string_view(token)}) {
    static_cast<void>(issuer_of(one));
    static_cast<void>(verify_token(one, keys, {.issuer = "i", .audiences = {"a"}}, 1000));
  }
}

// The first line has the rules, and the rest is a subject.
void try_rules(std::string_view text) {
  const size_t end = std::min(text.find('\n'), text.size());
  const Result<PrincipalRules> rules = PrincipalRules::parse(text.substr(0, end));
  if (rules) static_cast<void>(rules->user_of(std::string(text.substr(std::min(end + 1, text.size())))));
}

void try_input(char kind, std::string_view text) {
  if (kind == 's') try_scram(text);
  if (kind == 't') try_token(text);
  if (kind == 'r') try_rules(text);
  if (kind == 'j') static_cast<void>(parse_jaas(text));
  if (kind == 'j') static_cast<void>(parse_jaas_file(text));
  if (kind == 'u') static_cast<void>(parse_passwords(text));
  if (kind == 'p') static_cast<void>(plain_exchange(std::make_shared<Passwords>())->step(text, false));
  if (kind == 'c') static_cast<void>(tls::facts_of(tls::read_truststore(text).value_or("")));
  if (kind == 'd') {
    const std::string pem = "-----BEGIN CERTIFICATE-----\n" + tls::to_base64(text) + "\n-----END CERTIFICATE-----\n";
    static_cast<void>(tls::facts_of(tls::read_truststore(pem).value_or("")));
  }
}

}  // namespace
}  // namespace millrace::security

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (!input.empty()) millrace::security::try_input(input[0], input.substr(1));
  return 0;
}

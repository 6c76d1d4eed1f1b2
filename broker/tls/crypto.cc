#include "broker/tls/crypto.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include "broker/base/ensure.h"
#include "broker/tls/openssl.h"

namespace millrace::tls {
namespace {

const EVP_MD* algorithm_of(Hash hash) { return hash == Hash::sha256 ? EVP_sha256() : EVP_sha512(); }

// OpenSSL gives a null pointer another meaning than an empty text.
std::string_view never_null(std::string_view text) { return text.empty() ? "" : text; }

}  // namespace

std::string digest(Hash hash, std::string_view data) {
  std::string result(size_of(hash), '\0');
  ENSURE(EVP_Digest(data.data(), data.size(), writable_octets(result), nullptr, algorithm_of(hash), nullptr) == 1);
  return result;
}

std::string md5(std::string_view data) {
  std::string result(16, '\0');
  ENSURE(EVP_Digest(data.data(), data.size(), writable_octets(result), nullptr, EVP_md5(), nullptr) == 1);
  return result;
}

std::string hmac(Hash hash, std::string_view key, std::string_view data) {
  std::string result(size_of(hash), '\0');
  ENSURE(HMAC(algorithm_of(hash), never_null(key).data(), static_cast<int>(key.size()), octets(data), data.size(),
              writable_octets(result), nullptr) != nullptr);
  return result;
}

std::string salted_password(Hash hash, std::string_view password, std::string_view salt, int32_t iterations) {
  std::string result(size_of(hash), '\0');
  ENSURE(PKCS5_PBKDF2_HMAC(never_null(password).data(), static_cast<int>(password.size()), octets(never_null(salt)),
                           static_cast<int>(salt.size()), iterations, algorithm_of(hash),
                           static_cast<int>(result.size()), writable_octets(result)) == 1);
  return result;
}

bool is_same_secret(std::string_view one, std::string_view other) {
  return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

std::string secret_bytes(size_t count) {
  std::string result(count, '\0');
  ENSURE(RAND_bytes(writable_octets(result), static_cast<int>(count)) == 1);
  return result;
}

std::string secret_text(size_t count) {
  constexpr std::string_view kAlphabet = "abcdefghijkmnpqrstuvwxyz23456789";
  std::string result = secret_bytes(count);
  for (char& each : result) each = kAlphabet[static_cast<unsigned char>(each) % kAlphabet.size()];
  return result;
}

}  // namespace millrace::tls

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

// Hashes and secrets, computed by OpenSSL. All texts are raw bytes. Thread-safe.
namespace millrace::tls {

enum class Hash : uint8_t { sha256, sha512 };

constexpr size_t size_of(Hash hash) { return hash == Hash::sha256 ? 32 : 64; }

std::string digest(Hash hash, std::string_view data);
std::string md5(std::string_view data);  // only as a checksum
std::string hmac(Hash hash, std::string_view key, std::string_view data);
// PBKDF2. The result has size_of(hash) bytes.
std::string salted_password(Hash hash, std::string_view password, std::string_view salt, int32_t iterations);

// The time of the comparison depends only on the sizes.
bool is_same_secret(std::string_view one, std::string_view other);

// For keys, salts and nonces. Unlike io::Random, these never repeat with a seed.
std::string secret_bytes(size_t count);
// Letters and digits only, with 5 bits of randomness each.
std::string secret_text(size_t count);

}  // namespace millrace::tls

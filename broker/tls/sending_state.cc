#include "broker/tls/sending_state.h"

#include <array>
#include <cstring>
#include <span>
#include <string>
#include <string_view>

#include <openssl/hmac.h>
#include <openssl/ssl.h>

#include "broker/tls/openssl.h"

namespace millrace::tls {
namespace {

using Block = std::array<unsigned char, EVP_MAX_MD_SIZE>;
constexpr size_t kIvBytes = 12;

// HKDF-Expand-Label without a context (RFC 8446, 7.1). The first `size` bytes count; they fit one block of the hash.
bool expand(const EVP_MD* hash, std::span<const unsigned char> secret, std::string_view label, size_t size,
            Block& into) {
  const std::string name = "tls13 " + std::string(label);
  const std::string info = std::string{0, static_cast<char>(size), static_cast<char>(name.size())} + name + '\0' + '\1';
  return HMAC(hash, secret.data(), static_cast<int>(secret.size()), octets(info), info.size(), into.data(), nullptr) !=
         nullptr;
}

}  // namespace

std::unique_ptr<SendingState> SendingState::of_server(const char* line) {
  if (!std::string_view(line).starts_with("SERVER_TRAFFIC_SECRET_0 ")) return nullptr;
  std::vector<unsigned char> secret(EVP_MAX_MD_SIZE);
  size_t size = 0;
  if (OPENSSL_hexstr2buf_ex(secret.data(), secret.size(), &size, std::strrchr(line, ' ') + 1, '\0') != 1)
    return nullptr;
  secret.resize(size);
  return std::make_unique<SendingState>(std::move(secret));
}

SendingState::~SendingState() { OPENSSL_cleanse(secret_.data(), secret_.size()); }

bool SendingState::hand_to(io::Stream& stream, const SSL& ssl) const {
  const SSL_CIPHER* const suite = SSL_get_current_cipher(&ssl);
  const int cipher = SSL_CIPHER_get_cipher_nid(suite);
  if (cipher != NID_aes_128_gcm && cipher != NID_aes_256_gcm) return false;
  const size_t key_bytes = cipher == NID_aes_128_gcm ? 16 : 32;
  const EVP_MD* const hash = SSL_CIPHER_get_handshake_digest(suite);
  Block key{}, iv{};
  const bool encrypts =
      expand(hash, secret_, "key", key_bytes, key) && expand(hash, secret_, "iv", kIvBytes, iv) &&
      stream.encrypt_writes(
          {.key = std::span(key).first(key_bytes), .iv = std::span(iv).first<kIvBytes>(), .sequence = records_});
  OPENSSL_cleanse(key.data(), key.size());
  OPENSSL_cleanse(iv.data(), iv.size());
  return encrypts;
}

}  // namespace millrace::tls

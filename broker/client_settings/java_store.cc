#include "broker/client_settings/java_store.h"

#include <algorithm>
#include <cstdint>

#include <openssl/err.h>
#include <openssl/pkcs12.h>

#include "broker/tls/openssl.h"
#include "broker/tls/pem.h"

namespace millrace::client_settings {
namespace {

constexpr size_t kSha1Bytes = 20;

Error bad_jks(const std::string& why) { return {Errc::invalid_config, "the JKS store " + why}; }

std::string sha1(const std::string& data) {
  std::string result(kSha1Bytes, '\0');
  EVP_Digest(data.data(), data.size(), tls::writable_octets(result), nullptr, EVP_sha1(), nullptr);
  return result;
}

// The big-endian UTF-16 that Java hashes.
std::string java_characters(const std::string& password) {
  constexpr int kTerminatorBytes = 2;
  int size = 0;
  unsigned char* const wide = OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), nullptr, &size);
  if (wide == nullptr) return {};
  std::string result(wide, wide + size - kTerminatorBytes);
  OPENSSL_free(wide);
  return result;
}

// Reads big-endian fields. After the end of the input, they are empty or zero.
class JksFields {
 public:
  explicit JksFields(std::string_view content) : rest_(content) {}

  std::string_view take(size_t size) {
    is_cut_ = is_cut_ || size > rest_.size();
    if (is_cut_) return {};
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  uint32_t number(size_t size = 4) {
    uint32_t value = 0;
    for (const char each : take(size)) value = value << 8 | static_cast<unsigned char>(each);
    return value;
  }
  std::string_view name() { return take(number(2)); }
  std::string_view bytes() { return take(number()); }
  std::string certificate() {
    name();  // its type, X.509
    return tls::PemBlock{"CERTIFICATE", std::string(bytes())}.text();
  }
  bool is_cut() const { return is_cut_; }

 private:
  std::string_view rest_;
  bool is_cut_ = false;
};

// An EncryptedPrivateKeyInfo holds a salt, the key combined with a chain of digests, and a digest of the plain key.
// Returns "" if the password does not fit.
std::string open_jks_key(std::string_view der, const std::string& password) {
  const unsigned char* begin = tls::octets(der);
  const tls::Owned<X509_SIG, X509_SIG_free> info(d2i_X509_SIG(nullptr, &begin, static_cast<long>(der.size())));
  ERR_clear_error();
  if (!info) return {};
  const ASN1_OCTET_STRING* data = nullptr;
  X509_SIG_get0(info.get(), nullptr, &data);
  const std::string sealed(data->data, data->data + data->length), secret = java_characters(password);
  if (sealed.size() <= 2 * kSha1Bytes) return {};
  std::string mask = sealed.substr(0, kSha1Bytes), key = sealed.substr(kSha1Bytes, sealed.size() - 2 * kSha1Bytes);
  for (size_t i = 0; i < key.size(); ++i) {
    if (i % kSha1Bytes == 0) mask = sha1(std::string(secret).append(mask));
    key[i] = static_cast<char>(key[i] ^ mask[i % kSha1Bytes]);
  }
  return sealed.ends_with(sha1(secret + key)) ? tls::PemBlock{"PRIVATE KEY", key}.text() : "";
}

}  // namespace

Result<std::string> jks_to_pem(std::string_view content, const std::string& password, const std::string* key_password) {
  constexpr uint32_t kVersion = 2, kKeyEntry = 1, kCertificateEntry = 2;
  const std::string_view body = content.substr(0, content.size() - std::min(content.size(), kSha1Bytes));
  // The format prescribes these two words.
  if (!password.empty() &&
      !content.ends_with(sha1(java_characters(password).append("Mighty Aphrodite").append(body)))) {
    return bad_jks("has another password, or it is damaged");
  }
  JksFields fields(body);
  fields.number();  // see is_jks()
  if (fields.number() != kVersion) return bad_jks("is damaged");
  std::string certificates, keys;
  bool has_locked_key = false;
  for (uint32_t entries = fields.number(); entries > 0 && !fields.is_cut(); --entries) {
    const uint32_t kind = fields.number();
    if (kind != kKeyEntry && kind != kCertificateEntry) return bad_jks("is damaged");
    fields.name();                  // the alias
    fields.take(sizeof(uint64_t));  // the time of creation
    if (kind == kCertificateEntry) {
      certificates += fields.certificate();
      continue;
    }
    const std::string_view sealed = fields.bytes();
    if (key_password != nullptr) {
      const std::string key = open_jks_key(sealed, *key_password);
      has_locked_key = has_locked_key || key.empty();
      keys += key;
    }
    for (uint32_t i = 0, count = fields.number(); i < count && !fields.is_cut(); ++i) {
      const std::string certificate = fields.certificate();
      // In a truststore, Java trusts the certificate of a key, but not its issuers.
      if (i == 0 || key_password != nullptr) certificates += certificate;
    }
  }
  if (fields.is_cut()) return bad_jks("is damaged");
  if (has_locked_key && keys.empty()) return bad_jks("has a key with another password; check ssl.key.password");
  return keys + certificates;
}

}  // namespace millrace::client_settings

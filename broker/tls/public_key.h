#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct evp_pkey_st;

namespace millrace::tls {

// A key that verifies the signatures of JSON Web Tokens (RFC 7518). Thread-safe; copies share the key.
class PublicKey {
 public:
  // The numbers are big-endian bytes. Return nothing for an invalid or weak key. Curves: P-256, P-384 and P-521.
  static std::optional<PublicKey> rsa(std::string_view modulus, std::string_view exponent);
  static std::optional<PublicKey> elliptic(const std::string& curve, std::string_view x, std::string_view y);

  // Algorithms: RS, PS or ES, followed by 256, 384 or 512. False for all others, and for those of other kinds of keys.
  bool verifies(std::string_view algorithm, std::string_view data, std::string_view signature) const;

 private:
  std::shared_ptr<evp_pkey_st> key_;
};

}  // namespace millrace::tls

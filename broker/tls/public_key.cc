#include "broker/tls/public_key.h"

#include <algorithm>

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include "broker/tls/openssl.h"

namespace millrace::tls {
namespace {

constexpr int kRsaBitsMin = 2048, kRsaBitsMax = 8192;  // the upper limit bounds the cost of a login

using Number = Owned<BIGNUM, BN_free>;
using Parameters = Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;

Number number_of(std::string_view bytes) {
  return Number(BN_bin2bn(octets(bytes), static_cast<int>(bytes.size()), nullptr));
}

std::shared_ptr<EVP_PKEY> key_from(const char* kind, OSSL_PARAM_BLD& parameters) {
  const Owned<OSSL_PARAM, OSSL_PARAM_free> built(OSSL_PARAM_BLD_to_param(&parameters));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(EVP_PKEY_CTX_new_from_name(nullptr, kind, nullptr));
  EVP_PKEY* key = nullptr;
  if (built && context && EVP_PKEY_fromdata_init(context.get()) == 1) {
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, built.get());
  }
  ERR_clear_error();
  return Key(key);
}

// A token has the two numbers side by side. OpenSSL wants them in ASN.1.
std::string as_der(std::string_view signature) {
  const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(ECDSA_SIG_new());
  const size_t half = signature.size() / 2;
  ECDSA_SIG_set0(pair.get(), number_of(signature.substr(0, half)).release(),
                 number_of(signature.substr(half)).release());
  std::string der(static_cast<size_t>(i2d_ECDSA_SIG(pair.get(), nullptr)), '\0');
  unsigned char* into = writable_octets(der);
  i2d_ECDSA_SIG(pair.get(), &into);
  return der;
}

}  // namespace

std::optional<PublicKey> PublicKey::rsa(std::string_view modulus, std::string_view exponent) {
  const Number n = number_of(modulus), e = number_of(exponent);
  const int bits = BN_num_bits(n.get());
  if (bits < kRsaBitsMin || bits > kRsaBitsMax || BN_num_bits(e.get()) < 2) return std::nullopt;
  const Parameters parameters(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_BN(parameters.get(), OSSL_PKEY_PARAM_RSA_N, n.get());
  OSSL_PARAM_BLD_push_BN(parameters.get(), OSSL_PKEY_PARAM_RSA_E, e.get());
  PublicKey made;
  made.key_ = key_from("RSA", *parameters);
  return made.key_ ? std::optional(made) : std::nullopt;
}

std::optional<PublicKey> PublicKey::elliptic(const std::string& curve, std::string_view x, std::string_view y) {
  const size_t size = curve == "P-256" ? 32 : curve == "P-384" ? 48 : curve == "P-521" ? 66 : 0;
  if (size == 0 || std::max(x.size(), y.size()) > size) return std::nullopt;
  std::string point = "\x04";  // not compressed. Some issuers leave out leading zeros
  for (const std::string_view number : {x, y}) point.append(size - number.size(), '\0').append(number);
  const Parameters parameters(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(parameters.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
  OSSL_PARAM_BLD_push_octet_string(parameters.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  PublicKey made;
  made.key_ = key_from("EC", *parameters);
  return made.key_ ? std::optional(made) : std::nullopt;
}

bool PublicKey::verifies(std::string_view algorithm, std::string_view data, std::string_view signature) const {
  const std::string_view family = algorithm.substr(0, 2), bits = algorithm.substr(family.size());
  const EVP_MD* const hash = bits == "256"   ? EVP_sha256()
                             : bits == "384" ? EVP_sha384()
                             : bits == "512" ? EVP_sha512()
                                             : nullptr;
  const bool is_rsa = EVP_PKEY_get_base_id(key_.get()) == EVP_PKEY_RSA;
  if (hash == nullptr || (is_rsa ? family != "RS" && family != "PS" : family != "ES")) return false;
  std::string encoded(signature);
  if (!is_rsa) {
    const int key_bits = EVP_PKEY_get_bits(key_.get());
    const bool fits = std::min(key_bits, 512) == 8 * EVP_MD_get_size(hash);
    if (!fits || signature.size() != 2 * static_cast<size_t>((key_bits + 7) / 8)) return false;
    encoded = as_der(signature);
  }
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> check(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;
  const bool is_verified =
      EVP_DigestVerifyInit(check.get(), &options, hash, nullptr, key_.get()) == 1 &&
      (family != "PS" || (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1 &&
                          EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) == 1)) &&
      EVP_DigestVerify(check.get(), octets(encoded), encoded.size(), octets(data), data.size()) == 1;
  ERR_clear_error();
  return is_verified;
}

}  // namespace millrace::tls

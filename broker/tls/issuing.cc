#include "broker/tls/issuing.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "broker/tls/crypto.h"
#include "broker/tls/openssl.h"

namespace millrace::tls {
namespace {

constexpr size_t kSerialBytes = 16;

bool set_serial(X509& certificate) {
  const std::string bytes = secret_bytes(kSerialBytes);
  const Owned<BIGNUM, BN_free> number(BN_bin2bn(octets(bytes), kSerialBytes, nullptr));
  return BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(&certificate)) != nullptr;
}

bool add_to_subject(X509& certificate, int field, const std::string& value) {
  return value.empty() || X509_NAME_add_entry_by_NID(X509_get_subject_name(&certificate), field, MBSTRING_UTF8,
                                                     octets(value), static_cast<int>(value.size()), -1, 0) == 1;
}

bool extend(X509& certificate, X509& issuer, int extension, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
  X509V3_set_ctx_nodb(&context);
  const Owned<X509_EXTENSION, X509_EXTENSION_free> made(X509V3_EXT_conf_nid(nullptr, &context, extension, value));
  return made && X509_add_ext(&certificate, made.get(), -1) == 1;
}

bool add_hosts(X509& certificate, const std::vector<std::string>& hosts) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(GENERAL_NAMES_new());
  for (const std::string& host : hosts) {
    GENERAL_NAME* name = a2i_GENERAL_NAME(nullptr, nullptr, nullptr, GEN_IPADD, host.c_str(), 0);
    if (name == nullptr) name = a2i_GENERAL_NAME(nullptr, nullptr, nullptr, GEN_DNS, host.c_str(), 0);
    if (name == nullptr) return false;
    sk_GENERAL_NAME_push(names.get(), name);
  }
  ERR_clear_error();
  return hosts.empty() || X509_add1_ext_i2d(&certificate, NID_subject_alt_name, names.get(), 0, 0) == 1;
}

bool add_purpose(X509& certificate, X509& issuer, const Application& application) {
  if (application.is_authority) {
    return extend(certificate, issuer, NID_basic_constraints, "critical,CA:TRUE") &&
           extend(certificate, issuer, NID_key_usage, "critical,keyCertSign,cRLSign");
  }
  return extend(certificate, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
         extend(certificate, issuer, NID_key_usage, "critical,digitalSignature") &&
         extend(certificate, issuer, NID_ext_key_usage,
                application.hosts.empty() ? "clientAuth" : "serverAuth,clientAuth") &&
         add_hosts(certificate, application.hosts);
}

}  // namespace

Result<KeyPair> issue(const Application& application, const KeyPair* issuer) {
  const Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const Certificate made(X509_new());
  const Key issuer_key = issuer == nullptr ? nullptr : key_in(issuer->key);
  const Certificate issuer_certificate = issuer == nullptr ? nullptr : certificate_in(issuer->chain);
  X509* const signer = issuer == nullptr ? made.get() : issuer_certificate.get();
  EVP_PKEY* const signing_key = issuer == nullptr ? key.get() : issuer_key.get();
  const bool is_made = key && signer != nullptr && signing_key != nullptr &&
                       X509_set_version(made.get(), X509_VERSION_3) == 1 && set_serial(*made) &&
                       add_to_subject(*made, NID_organizationName, application.organization) &&
                       add_to_subject(*made, NID_commonName, application.name) &&
                       X509_set_issuer_name(made.get(), X509_get_subject_name(signer)) == 1 &&
                       ASN1_TIME_set(X509_getm_notBefore(made.get()), application.begins_ms / 1000) != nullptr &&
                       ASN1_TIME_set(X509_getm_notAfter(made.get()), application.expires_ms / 1000) != nullptr &&
                       X509_set_pubkey(made.get(), key.get()) == 1 && add_purpose(*made, *signer, application) &&
                       extend(*made, *signer, NID_subject_key_identifier, "hash") &&
                       extend(*made, *signer, NID_authority_key_identifier, "keyid") &&
                       X509_sign(made.get(), signing_key, EVP_sha256()) > 0;
  if (!is_made) return Error{Errc::invalid_argument, "certificate for " + application.name + ": " + last_reason()};
  return KeyPair{to_pem(*key), to_pem(*made)};
}

}  // namespace millrace::tls

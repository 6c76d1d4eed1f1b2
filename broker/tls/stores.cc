#include "broker/tls/stores.h"

#include <algorithm>
#include <array>
#include <tuple>

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "broker/tls/openssl.h"
#include "broker/tls/pem.h"
#include "broker/tls/pkcs12.h"
#include "broker/tls/subject.h"

namespace millrace::tls {
namespace {

Error bad_store(std::string why) {
  ERR_clear_error();
  return {Errc::invalid_config, std::move(why)};
}

constexpr size_t kKeysMax = 100;

// Decoding a DSA or Diffie-Hellman key computes its public part, which takes minutes if the key has many kilobytes.
bool is_too_costly(const PemBlock& key, const Store& store) {
  constexpr size_t kBytesMax = 1200;  // DSA with 4,096 bits
  const unsigned char* der = octets(key.der);
  const Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> info(
      d2i_PKCS8_PRIV_KEY_INFO(nullptr, &der, static_cast<long>(key.der.size())));
  const ASN1_OBJECT* algorithm = nullptr;
  if (info) PKCS8_pkey_get0(&algorithm, nullptr, nullptr, nullptr, info.get());
  ERR_clear_error();
  const int type = key.label.starts_with("DSA") ? EVP_PKEY_DSA : EVP_PKEY_type(OBJ_obj2nid(algorithm));
  if (type != EVP_PKEY_DSA && type != EVP_PKEY_DH && type != EVP_PKEY_DHX) return false;
  const auto is_alike = [type](const Key& one) { return EVP_PKEY_get_base_id(one.get()) == type; };
  return key.der.size() > (info ? kBytesMax : 2 * kBytesMax) || std::ranges::count_if(store.keys, is_alike) > 2;
}

Status add_block(const PemBlock& block, const std::string* password, Store& store) {
  const std::string text = block.text();
  if (block.label == "CERTIFICATE" || block.label == "TRUSTED CERTIFICATE" || block.label == "X509 CERTIFICATE") {
    const unsigned char* der = octets(block.der);
    store.certificates.emplace_back(d2i_X509(nullptr, &der, static_cast<long>(block.der.size())));
    if (!store.certificates.back()) return bad_store("a certificate is damaged");
  } else if (block.label == kListLabel) {
    const Owned<X509_CRL, X509_CRL_free> list(PEM_read_bio_X509_CRL(reader_of(text).get(), nullptr, nullptr, nullptr));
    if (!list) return bad_store("a revocation list is damaged");
    store.revocations += text;
  } else if (block.label.ends_with("PRIVATE KEY") && password != nullptr) {
    if (store.keys.size() == kKeysMax) return bad_store("the keystore has more than 100 private keys");
    if (is_too_costly(block, store))
      return bad_store("a keystore can have three DSA keys, with at most 4,096 bits each");
    // Without a callback, OpenSSL takes the last argument for the password.
    store.keys.emplace_back(
        PEM_read_bio_PrivateKey(reader_of(text).get(), nullptr, nullptr, const_cast<char*>(password->c_str())));
    if (store.keys.back()) return ok();
    if (!block.label.starts_with("ENCRYPTED")) return bad_store("the private key is damaged");
    return bad_store("the private key is encrypted, and its password is missing or wrong: set ssl.key.password");
  }
  return ok();
}

// Files named *.crl and *.cer are usually DER, and people append them to PEM text. Their first two bytes cannot be
// text.
Status add_der(std::string_view content, Store& store) {
  for (size_t at = 0; at + 1 < content.size(); ++at) {
    const auto length = static_cast<unsigned char>(content[at + 1]);
    if (content[at] != '\x30' || length < 0x81 || length > 0x84) continue;
    const std::string_view rest = content.substr(at);
    const unsigned char *list_end = octets(rest), *certificate_end = list_end;
    const RevocationList list(d2i_X509_CRL(nullptr, &list_end, static_cast<long>(rest.size())));
    const Certificate certificate(list ? nullptr : d2i_X509(nullptr, &certificate_end, static_cast<long>(rest.size())));
    if (!list && !certificate)
      return bad_store("the store has binary data that are neither a certificate nor a revocation list in DER");
    const auto size = static_cast<size_t>((list ? list_end : certificate_end) - octets(rest));
    TRY(add_block({list ? std::string(kListLabel) : "CERTIFICATE", std::string(rest.substr(0, size))}, nullptr, store));
    at += size - 1;
  }
  ERR_clear_error();
  return ok();
}

// `key_password` null: skips the keys.
Result<Store> read_store(std::string_view content, const std::string& password, const std::string* key_password) {
  if (content.empty()) return bad_store("the store is empty");
  if (content.starts_with("\xfe\xed\xfe\xed") || content.starts_with("\xce\xce\xce\xce")) {
    return bad_store(
        "the store has Java's format JKS or JCEKS: convert it with keytool -importkeystore -srckeystore OLD "
        "-destkeystore NEW.p12 -deststoretype PKCS12");
  }
  if (content.starts_with("\xff\xfe") || content.starts_with("\xfe\xff")) {
    return bad_store("the file is UTF-16 text: save it as UTF-8");
  }
  TRY_ASSIGN(const std::vector<PemBlock> blocks, pem_blocks(content));
  Store store;
  if (blocks.empty()) {
    Result<Store> read = read_pkcs12(content, password, key_password);
    if (read || read.error().code != Errc::malformed) return read;
    if (!add_der(content, store) || store.certificates.empty()) return bad_store(read.error().context);
    return store;
  }
  for (const PemBlock& block : blocks) TRY(add_block(block, key_password, store));
  if (key_password == nullptr) TRY(add_der(content, store));
  return store;
}

std::vector<Certificate> certificates_in(std::string_view pem) {
  // Not PKCS #12, in which the author chooses how long the check of the password takes.
  const Result<std::vector<PemBlock>> blocks = pem_blocks(pem);
  if (!blocks || !blocks->empty()) return read_store(pem, {}, nullptr).value_or({}).certificates;
  Store store;
  return add_der(pem, store) ? std::move(store.certificates) : std::vector<Certificate>();
}

std::vector<std::string> hosts_of(const X509& certificate) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME& name = *sk_GENERAL_NAME_value(names.get(), i);
    if (name.type == GEN_DNS) {
      hosts.emplace_back(reinterpret_cast<const char*>(name.d.dNSName->data), name.d.dNSName->length);
    } else if (name.type == GEN_IPADD && (name.d.iPAddress->length == 4 || name.d.iPAddress->length == 16)) {
      std::array<char, INET6_ADDRSTRLEN> text{};
      inet_ntop(name.d.iPAddress->length == 4 ? AF_INET : AF_INET6, name.d.iPAddress->data, text.data(), text.size());
      hosts.emplace_back(text.data());
    }
  }
  return hosts;
}

// Stores of tutorials often have the CA's key beside the server's, and stores of companies a client's or a former one.
std::tuple<bool, bool, Timestamp> fitness_of(X509& certificate, int purpose) {
  return {X509_check_ca(&certificate) == 0, X509_check_purpose(&certificate, purpose, 0) == 1,
          milliseconds_of(*X509_get0_notAfter(&certificate))};
}

// The certificate, and those of `all` that have issued it.
std::string chain_from(X509* own, const std::vector<Certificate>& all) {
  std::vector<X509*> left;
  for (const Certificate& one : all) left.push_back(one.get());
  std::string chain;
  for (auto next = std::find(left.begin(), left.end(), own); next != left.end();) {
    X509* const last = *next;
    left.erase(next);
    chain += to_pem(*last);
    if (X509_check_issued(last, last) == X509_V_OK) break;
    next = std::find_if(left.begin(), left.end(), [&](X509* one) { return X509_check_issued(one, last) == X509_V_OK; });
  }
  return chain;
}

// Each key with its first certificate, the fittest first.
Result<std::vector<KeyPair>> read_pairs(std::string_view content, const std::string& password,
                                        const std::string& key_password, int purpose) {
  TRY_ASSIGN(const Store store, read_store(content, password, key_password.empty() ? &password : &key_password));
  if (store.keys.empty() || store.keys.size() > kKeysMax) {
    return bad_store("the keystore must have 1 to 100 private keys, and has " + std::to_string(store.keys.size()));
  }
  if (store.certificates.empty()) return bad_store("the keystore has no certificate");
  std::vector<std::pair<X509*, const EVP_PKEY*>> matches;
  for (const Certificate& one : store.certificates) {
    for (const Key& key : store.keys) {
      const auto has_key = [&](const auto& match) { return match.second == key.get(); };
      if (std::ranges::none_of(matches, has_key) && X509_check_private_key(one.get(), key.get()) == 1) {
        matches.emplace_back(one.get(), key.get());
      }
    }
  }
  if (matches.empty()) return bad_store("no certificate of the keystore belongs to its private key");
  std::stable_sort(matches.begin(), matches.end(), [purpose](const auto& a, const auto& b) {
    return fitness_of(*a.first, purpose) > fitness_of(*b.first, purpose);
  });
  std::vector<KeyPair> pairs;
  for (const auto& [certificate, key] : matches) {
    pairs.push_back({.key = to_pem(*key), .chain = chain_from(certificate, store.certificates)});
  }
  ERR_clear_error();
  return pairs;
}

}  // namespace

Result<KeyPair> read_keystore(std::string_view content, const std::string& password, const std::string& key_password) {
  TRY_ASSIGN(std::vector<KeyPair> pairs, read_pairs(content, password, key_password, X509_PURPOSE_SSL_SERVER));
  return std::move(pairs.front());
}

Result<std::vector<KeyPair>> read_client_keys(std::string_view content, const std::string& password,
                                              const std::string& key_password) {
  return read_pairs(content, password, key_password, X509_PURPOSE_SSL_CLIENT);
}

Result<std::string> read_truststore(std::string_view content, const std::string& password) {
  TRY_ASSIGN(const Store store, read_store(content, password, nullptr));
  if (store.certificates.empty()) return bad_store("the truststore has no certificate");
  std::string pem;
  for (const Certificate& certificate : store.certificates) pem += to_pem(*certificate);
  return pem + store.revocations;
}

std::vector<CertificateFacts> facts_of(std::string_view pem) {
  std::vector<CertificateFacts> facts;
  for (const Certificate& one : certificates_in(pem)) {
    facts.push_back({.subject = name_text(*X509_get_subject_name(one.get())),
                     .issuer = name_text(*X509_get_issuer_name(one.get())),
                     .begins_ms = milliseconds_of(*X509_get0_notBefore(one.get())),
                     .expires_ms = milliseconds_of(*X509_get0_notAfter(one.get())),
                     .hosts = hosts_of(*one),
                     .pem = to_pem(*one)});
  }
  return facts;
}

Status check_dates(std::string_view chain, Timestamp now_ms) {
  for (const CertificateFacts& one : facts_of(chain)) {
    if (now_ms > one.expires_ms) return bad_store("the certificate of " + one.subject + " has expired");
    if (now_ms < one.begins_ms) {
      return bad_store("the certificate of " + one.subject + " is not valid yet: check this machine's clock");
    }
  }
  return ok();
}

Status check_issuer(std::string_view chain, std::string_view trusted) {
  const Owned<X509_STORE, X509_STORE_free> anchors(X509_STORE_new());
  for (const Certificate& one : certificates_in(trusted)) X509_STORE_add_cert(anchors.get(), one.get());
  X509_STORE_set_flags(anchors.get(), X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_NO_CHECK_TIME);
  const CertificateStack given(sk_X509_new_null());
  for (Certificate& one : certificates_in(chain)) sk_X509_push(given.get(), one.release());
  if (sk_X509_num(given.get()) == 0) return bad_store("the chain has no certificate");
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  X509_STORE_CTX_init(check.get(), anchors.get(), sk_X509_value(given.get(), 0), given.get());
  if (X509_verify_cert(check.get()) == 1) return ok();
  const X509* const last = sk_X509_value(given.get(), sk_X509_num(given.get()) - 1);
  return bad_store("the chain does not lead to a trusted certificate; its last issuer is " +
                   name_text(*X509_get_issuer_name(last)));
}

}  // namespace millrace::tls

#include "broker/tls/stores.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>

#include "broker/tls/openssl.h"
#include "broker/tls/pem.h"
#include "broker/tls/subject.h"

namespace millrace::tls {
namespace {

void free_certificates(STACK_OF(X509) * stack) { sk_X509_pop_free(stack, X509_free); }
using CertificateStack = Owned<STACK_OF(X509), free_certificates>;

struct Store {
  std::vector<Key> keys;
  std::vector<Certificate> certificates;
  std::string revocations;  // PEM
};

Error bad_store(std::string why) {
  ERR_clear_error();
  return {Errc::invalid_config, std::move(why)};
}

Status add_block(const PemBlock& block, const std::string* password, Store& store) {
  const std::string text = block.text();
  if (block.label == "CERTIFICATE" || block.label == "TRUSTED CERTIFICATE" || block.label == "X509 CERTIFICATE") {
    const unsigned char* der = octets(block.der);
    store.certificates.emplace_back(d2i_X509(nullptr, &der, static_cast<long>(block.der.size())));
    if (!store.certificates.back()) return bad_store("a certificate is damaged");
  } else if (block.label == "X509 CRL") {
    const Owned<X509_CRL, X509_CRL_free> list(PEM_read_bio_X509_CRL(reader_of(text).get(), nullptr, nullptr, nullptr));
    if (!list) return bad_store("a revocation list is damaged");
    store.revocations += text;
  } else if (block.label.ends_with("PRIVATE KEY") && password != nullptr) {
    // Without a callback, OpenSSL takes the last argument for the password.
    store.keys.emplace_back(
        PEM_read_bio_PrivateKey(reader_of(text).get(), nullptr, nullptr, const_cast<char*>(password->c_str())));
    if (store.keys.back()) return ok();
    if (!block.label.starts_with("ENCRYPTED")) return bad_store("the private key is damaged");
    return bad_store("the private key is encrypted, and its password is missing or wrong: set ssl.key.password");
  }
  return ok();
}

Result<Store> read_pkcs12(std::string_view content, const std::string& password) {
  const Owned<PKCS12, PKCS12_free> file(d2i_PKCS12_bio(reader_of(content).get(), nullptr));
  if (!file) return bad_store(content.empty() ? "the store is empty" : "the store is neither PEM nor PKCS12");
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  if (PKCS12_parse(file.get(), password.c_str(), &key, &own, &others) != 1) {
    if (PKCS12_mac_present(file.get()) == 1 && PKCS12_verify_mac(file.get(), password.c_str(), -1) != 1) {
      return bad_store("the password of the PKCS12 store is missing or wrong");
    }
    return bad_store(
        "the PKCS12 store cannot be decrypted. It has an old cipher such as RC2, or its key has another password: "
        "convert it with openssl pkcs12 -legacy -nodes -in STORE -out STORE.pem");
  }
  const CertificateStack rest(others);
  Store store;
  if (key != nullptr) store.keys.emplace_back(key);
  if (own != nullptr) store.certificates.emplace_back(own);
  while (sk_X509_num(others) > 0) store.certificates.emplace_back(sk_X509_shift(others));
  return store;
}

Result<Store> read_store(std::string_view content, const std::string& password, bool wants_keys) {
  if (content.starts_with("\xfe\xed\xfe\xed") || content.starts_with("\xce\xce\xce\xce")) {
    return bad_store(
        "the store has Java's format JKS or JCEKS: convert it with keytool -importkeystore -srckeystore OLD "
        "-destkeystore NEW.p12 -deststoretype PKCS12");
  }
  if (content.starts_with("\xff\xfe") || content.starts_with("\xfe\xff")) {
    return bad_store("the file is UTF-16 text: save it as UTF-8");
  }
  TRY_ASSIGN(const std::vector<PemBlock> blocks, pem_blocks(content));
  if (blocks.empty()) return read_pkcs12(content, password);
  Store store;
  for (const PemBlock& block : blocks) TRY(add_block(block, wants_keys ? &password : nullptr, store));
  return store;
}

std::vector<Certificate> certificates_in(std::string_view pem) {
  return read_store(pem, {}, false).value_or({}).certificates;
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

}  // namespace

Result<KeyPair> read_keystore(std::string_view content, const std::string& password) {
  TRY_ASSIGN(Store store, read_store(content, password, true));
  if (store.keys.size() != 1) {
    return bad_store("the keystore must have one private key, and has " + std::to_string(store.keys.size()));
  }
  std::vector<Certificate>& left = store.certificates;
  if (left.empty()) return bad_store("the keystore has no certificate");
  auto next = std::find_if(left.begin(), left.end(), [&](const Certificate& one) {
    return X509_check_private_key(one.get(), store.keys.front().get()) == 1;
  });
  if (next == left.end()) return bad_store("no certificate of the keystore belongs to its private key");
  KeyPair pair{.key = to_pem(*store.keys.front()), .chain = {}};
  while (next != left.end()) {
    const Certificate last = std::move(*next);
    left.erase(next);
    pair.chain += to_pem(*last);
    if (X509_check_issued(last.get(), last.get()) == X509_V_OK) break;
    next = std::find_if(left.begin(), left.end(),
                        [&](const Certificate& one) { return X509_check_issued(one.get(), last.get()) == X509_V_OK; });
  }
  ERR_clear_error();
  return pair;
}

Result<std::string> read_truststore(std::string_view content, const std::string& password) {
  TRY_ASSIGN(const Store store, read_store(content, password, false));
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

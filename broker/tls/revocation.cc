#include "broker/tls/revocation.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "broker/tls/openssl.h"
#include "broker/tls/subject.h"

namespace millrace::tls {
namespace {

constexpr int kIssuersMax = 16;  // above the anchor; certificates may sign each other

void free_lists(STACK_OF(X509_CRL) * lists) { sk_X509_CRL_pop_free(lists, X509_CRL_free); }

bool is_revoked(X509_STORE_CTX& check, X509& certificate) {
  const Owned<STACK_OF(X509_CRL), free_lists> lists(
      X509_STORE_CTX_get1_crls(&check, X509_get_issuer_name(&certificate)));
  for (int i = 0; i < sk_X509_CRL_num(lists.get()); ++i) {
    X509_REVOKED* entry = nullptr;
    if (X509_CRL_get0_by_cert(sk_X509_CRL_value(lists.get(), i), &entry, &certificate) == 1) return true;
  }
  return false;
}

bool has_revoked_link(X509_STORE_CTX& check) {
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(&check);
  X509* last = nullptr;
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    last = sk_X509_value(chain, i);
    if (is_revoked(check, *last)) return true;
  }
  Certificate above;
  for (int i = 0; i < kIssuersMax && last != nullptr && X509_check_issued(last, last) != X509_V_OK; ++i) {
    X509* issuer = nullptr;
    if (X509_STORE_CTX_get1_issuer(&issuer, &check, last) != 1) break;
    above.reset(last = issuer);
    if (is_revoked(check, *last)) return true;
  }
  return false;
}

}  // namespace

Status add_revocations(X509_STORE& store, X509_CRL& list) {
  const Owned<AUTHORITY_KEYID, AUTHORITY_KEYID_free> key_id(
      static_cast<AUTHORITY_KEYID*>(X509_CRL_get_ext_d2i(&list, NID_authority_key_identifier, nullptr, nullptr)));
  const CertificateStack trusted(X509_STORE_get1_all_certs(&store));
  bool has_issuer = false, is_signed = false;
  for (int i = 0; i < sk_X509_num(trusted.get()); ++i) {
    X509* const one = sk_X509_value(trusted.get(), i);
    if (X509_NAME_cmp(X509_get_subject_name(one), X509_CRL_get_issuer(&list)) != 0) continue;
    has_issuer = has_issuer || X509_check_akid(one, key_id.get()) == X509_V_OK;
    is_signed = is_signed || X509_CRL_verify(&list, X509_get0_pubkey(one)) == 1;
  }
  ERR_clear_error();
  const std::string name = "the revocation list of " + name_text(*X509_CRL_get_issuer(&list));
  if (has_issuer && !is_signed) return Error{Errc::invalid_config, name + " is not signed by that CA"};
  if (X509_STORE_add_crl(&store, &list) != 1) return Error{Errc::invalid_config, name + ": " + last_reason()};
  return ok();
}

bool verify_unrevoked(X509_STORE_CTX& check) {
  if (X509_verify_cert(&check) != 1) return false;
  if (!has_revoked_link(check)) return true;
  X509_STORE_CTX_set_error(&check, X509_V_ERR_CERT_REVOKED);
  return false;
}

}  // namespace millrace::tls

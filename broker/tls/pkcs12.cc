#include "broker/tls/pkcs12.h"

#include <openssl/err.h>
#include <openssl/pkcs12.h>

namespace millrace::tls {
namespace {

void free_safes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) { sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free); }
using Bags = Owned<STACK_OF(PKCS12_SAFEBAG), free_bags>;

Error unreadable(std::string why, Errc code = Errc::invalid_config) {
  ERR_clear_error();
  return {code, std::move(why)};
}

// The empty password has two encodings.
template <class Open>
auto with_password(const std::string& password, Open open) {
  auto opened = open(password.c_str(), -1);
  return opened || !password.empty() ? opened : open(nullptr, 0);
}

Key key_of(const PKCS12_SAFEBAG& bag, const std::string& password) {
  if (PKCS12_SAFEBAG_get_nid(&bag) == NID_keyBag) return Key(EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(&bag)));
  const Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> plain(
      with_password(password, [&](const char* text, int size) { return PKCS12_decrypt_skey(&bag, text, size); }));
  return Key(plain ? EVP_PKCS82PKEY(plain.get()) : nullptr);
}

Bags bags_of(PKCS7& safe, const std::string& password) {
  if (PKCS7_type_is_data(&safe)) return Bags(PKCS12_unpack_p7data(&safe));
  return Bags(
      with_password(password, [&](const char* text, int size) { return PKCS12_unpack_p7encdata(&safe, text, size); }));
}

}  // namespace

Result<Store> read_pkcs12(std::string_view content, const std::string& password, const std::string* key_password) {
  const Owned<PKCS12, PKCS12_free> file(d2i_PKCS12_bio(reader_of(content).get(), nullptr));
  if (!file) return unreadable("the store is neither PEM nor PKCS12", Errc::malformed);
  if (PKCS12_mac_present(file.get()) == 1 && with_password(password, [&](const char* text, int size) {
                                               return PKCS12_verify_mac(file.get(), text, size);
                                             }) != 1) {
    return unreadable("the password of the PKCS12 store is missing or wrong");
  }
  const Owned<STACK_OF(PKCS7), free_safes> safes(PKCS12_unpack_authsafes(file.get()));
  if (!safes) return unreadable("the PKCS12 store is damaged");
  Store store;
  bool has_closed_key = false;
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    const Bags bags = bags_of(*sk_PKCS7_value(safes.get(), i), password);
    if (!bags) {
      return unreadable(
          "the PKCS12 store cannot be decrypted. It has an old cipher such as RC2, or another password: convert it "
          "with "
          "openssl pkcs12 -legacy -nodes -in STORE -out STORE.pem");
    }
    for (int j = 0; j < sk_PKCS12_SAFEBAG_num(bags.get()); ++j) {
      const PKCS12_SAFEBAG& bag = *sk_PKCS12_SAFEBAG_value(bags.get(), j);
      if (Certificate one{PKCS12_SAFEBAG_get1_cert(&bag)}) store.certificates.push_back(std::move(one));
      const int kind = PKCS12_SAFEBAG_get_nid(&bag);
      if (key_password == nullptr || (kind != NID_keyBag && kind != NID_pkcs8ShroudedKeyBag)) continue;
      Key key = key_of(bag, password);
      if (!key) key = key_of(bag, *key_password);
      has_closed_key = has_closed_key || !key;
      if (key) store.keys.push_back(std::move(key));
    }
  }
  if (has_closed_key && store.keys.empty()) {
    return unreadable("the key of the PKCS12 store has an old cipher, or another password: set ssl.key.password");
  }
  ERR_clear_error();
  return store;
}

}  // namespace millrace::tls

#include "broker/tls/subject.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include <openssl/err.h>

#include "broker/base/strings.h"
#include "broker/tls/crypto.h"
#include "broker/tls/openssl.h"

namespace millrace::tls {
namespace {

constexpr std::array<std::pair<int, std::string_view>, 9> kKeywords{{{NID_commonName, "CN"},
                                                                     {NID_localityName, "L"},
                                                                     {NID_stateOrProvinceName, "ST"},
                                                                     {NID_organizationName, "O"},
                                                                     {NID_organizationalUnitName, "OU"},
                                                                     {NID_countryName, "C"},
                                                                     {NID_streetAddress, "STREET"},
                                                                     {NID_domainComponent, "DC"},
                                                                     {NID_userId, "UID"}}};

// Takes what a function of OpenSSL has allocated. A negative size is its error.
std::optional<std::string> taken(unsigned char* data, int size) {
  std::optional<std::string> text;
  if (size >= 0) text.emplace(reinterpret_cast<const char*>(data), static_cast<size_t>(size));
  OPENSSL_free(data);
  ERR_clear_error();
  return text;
}

std::string escaped(const std::string& value) {
  constexpr std::string_view kSpecial = ",=+<>#;\"\\", kBlanks = " \r";
  const size_t first = value.find_first_not_of(kBlanks), last = value.find_last_not_of(kBlanks);
  std::string result;
  for (size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\0') {
      result += "\\00";
      continue;
    }
    if (i < first || i > last || kSpecial.find(value[i]) != std::string_view::npos) result += '\\';
    result += value[i];
  }
  return result;
}

std::string entry_text(const X509_NAME_ENTRY& entry) {
  const ASN1_OBJECT* const type = X509_NAME_ENTRY_get_object(&entry);
  ASN1_STRING* const value = X509_NAME_ENTRY_get_data(&entry);
  const auto keyword =
      std::find_if(kKeywords.begin(), kKeywords.end(), [&](const auto& one) { return one.first == OBJ_obj2nid(type); });
  std::array<char, 256> number{};
  OBJ_obj2txt(number.data(), number.size(), type, /*no_name=*/1);
  const std::string name(keyword == kKeywords.end() ? number.data() : keyword->second);
  unsigned char* data = nullptr;
  if (keyword != kKeywords.end()) {
    const int size = ASN1_STRING_to_UTF8(&data, value);
    if (const auto text = taken(std::exchange(data, nullptr), size)) return name + "=" + escaped(*text);
  }
  const int size = i2d_ASN1_PRINTABLE(value, &data);
  return name + "=#" + to_hex(taken(data, size).value_or(""));
}

}  // namespace

std::string name_text(const X509_NAME& name) {
  std::vector<std::string> elements;
  int set = -1;
  for (int i = 0; i < X509_NAME_entry_count(&name); ++i) {
    const X509_NAME_ENTRY& entry = *X509_NAME_get_entry(&name, i);
    if (std::exchange(set, X509_NAME_ENTRY_set(&entry)) == X509_NAME_ENTRY_set(&entry)) {
      elements.back() += "+" + entry_text(entry);
    } else {
      elements.push_back(entry_text(entry));
    }
  }
  std::string text;
  for (auto one = elements.rbegin(); one != elements.rend(); ++one) text.append(text.empty() ? "" : ",").append(*one);
  return text;
}

}  // namespace millrace::tls

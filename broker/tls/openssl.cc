#include "broker/tls/openssl.h"

#include <ctime>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "broker/base/ensure.h"

namespace millrace::tls {
namespace {

template <class Write>
std::string written_by(Write write) {
  const Bio out(BIO_new(BIO_s_mem()));
  ENSURE(out != nullptr && write(out.get()) == 1);
  char* data = nullptr;
  const long size = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<size_t>(size)};
}

// Without this, OpenSSL would ask on the terminal.
int has_no_password(char*, int, int, void*) { return -1; }

}  // namespace

std::string last_reason() {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason == nullptr ? "unknown error of OpenSSL" : reason;
}

Bio reader_of(std::string_view text) {
  return Bio(BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())));
}

Key key_in(std::string_view pem) {
  return Key(PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, has_no_password, nullptr));
}

Certificate certificate_in(std::string_view pem) {
  return Certificate(PEM_read_bio_X509(reader_of(pem).get(), nullptr, has_no_password, nullptr));
}

std::string to_pem(const EVP_PKEY& key) {
  return written_by(
      [&](BIO* out) { return PEM_write_bio_PrivateKey(out, &key, nullptr, nullptr, 0, nullptr, nullptr); });
}

std::string to_pem(const X509& certificate) {
  return written_by([&](BIO* out) { return PEM_write_bio_X509(out, &certificate); });
}

Timestamp milliseconds_of(const ASN1_TIME& time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(&time, &parts) == 1 ? Timestamp{1000} * timegm(&parts) : kNoTimestamp;
}

}  // namespace millrace::tls

#include "broker/tls/base64.h"

#include <algorithm>

#include <openssl/evp.h>

namespace millrace::tls {

std::optional<std::string> from_base64(std::string_view text) {
  std::string input;
  std::copy_if(text.begin(), text.end(), std::back_inserter(input),
               [](char c) { return c != ' ' && c != '\n' && c != '\r' && c != '\t'; });
  if (input.size() % 4 != 0) return std::nullopt;
  std::string result(input.size() / 4 * 3, '\0');
  const int size =
      EVP_DecodeBlock(reinterpret_cast<unsigned char*>(result.data()),
                      reinterpret_cast<const unsigned char*>(input.data()), static_cast<int>(input.size()));
  if (size < 0) return std::nullopt;
  // EVP_DecodeBlock decodes padding as zero bytes.
  size_t padding = 0;
  while (padding < 2 && padding < input.size() && input[input.size() - 1 - padding] == '=') ++padding;
  result.resize(static_cast<size_t>(size) - padding);
  return result;
}

std::string to_base64(std::string_view bytes) {
  std::string result((bytes.size() + 2) / 3 * 4 + 1, '\0');  // EVP_EncodeBlock adds a zero byte
  const int size =
      EVP_EncodeBlock(reinterpret_cast<unsigned char*>(result.data()),
                      reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  result.resize(static_cast<size_t>(size));
  return result;
}

}  // namespace millrace::tls

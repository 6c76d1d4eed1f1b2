#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

namespace millrace::tls {

inline constexpr std::string_view kListLabel = "X509 CRL";  // of a revocation list

struct PemBlock {
  std::string label;  // such as CERTIFICATE
  std::string der;

  std::string text() const;  // in the form that OpenSSL reads
};

// Returns the blocks of a text as people save or paste it. Text between blocks is ignored. Lines may end with CRLF,
// with the two characters \n, or with a space. Error: invalid_config.
Result<std::vector<PemBlock>> pem_blocks(std::string_view text);

}  // namespace millrace::tls

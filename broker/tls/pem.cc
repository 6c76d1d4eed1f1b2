#include "broker/tls/pem.h"

#include "broker/tls/base64.h"

namespace millrace::tls {
namespace {

constexpr std::string_view kBegin = "-----BEGIN ", kEnd = "-----END ", kDashes = "-----";
constexpr size_t kLabelBytesMax = 40, kLineBytes = 64;

std::string without_escaped_line_ends(std::string_view body) {
  std::string result;
  for (size_t i = 0; i < body.size(); ++i) {
    if (body[i] != '\\') {
      result += body[i];
    } else if (body.substr(i).starts_with("\\n") || body.substr(i).starts_with("\\r")) {
      ++i;
    }
  }
  return result;
}

}  // namespace

std::string PemBlock::text() const {
  std::string result = std::string(kBegin) + label + std::string(kDashes) + "\n";
  const std::string body = to_base64(der);
  for (size_t at = 0; at < body.size(); at += kLineBytes) result.append(body, at, kLineBytes).append("\n");
  return result.append(kEnd).append(label).append(kDashes).append("\n");
}

Result<std::vector<PemBlock>> pem_blocks(std::string_view text) {
  std::vector<PemBlock> blocks;
  for (size_t begin = 0; (begin = text.find(kBegin)) != std::string_view::npos;) {
    text.remove_prefix(begin + kBegin.size());
    const size_t label_end = text.find(kDashes), end = text.find(kEnd);
    if (label_end > kLabelBytesMax || end == std::string_view::npos || end < label_end + kDashes.size()) {
      return Error{Errc::invalid_config, "a PEM block is cut off: it lacks its END line"};
    }
    const std::string label(text.substr(0, label_end));
    const std::string_view body = text.substr(0, end).substr(label_end + kDashes.size());
    if (body.find("Proc-Type:") != std::string_view::npos) {
      return Error{Errc::invalid_config,
                   "the key has OpenSSL's old encryption: convert it with openssl pkcs8 -topk8 -in OLD -out NEW"};
    }
    std::optional<std::string> der = from_base64(without_escaped_line_ends(body));
    if (!der || der->empty()) return Error{Errc::invalid_config, "the PEM block " + label + " is not base64"};
    blocks.push_back({label, std::move(*der)});
    text.remove_prefix(end + kEnd.size());
  }
  return blocks;
}

}  // namespace millrace::tls

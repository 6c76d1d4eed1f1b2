// Replaces broker/rpc/wire/protocol_versions.cc in a broker that is linked with this file.

#include <cstdio>
#include <cstdlib>

#include "broker/rpc/wire/handshake.h"

namespace millrace::rpc {
namespace {

VersionRange versions_of_the_test() {
  VersionRange versions;
  const char* const text = std::getenv("MILLRACE_PROTOCOL_VERSIONS");
  if (text == nullptr || std::sscanf(text, "%d %d", &versions.min, &versions.max) != 2) std::abort();
  return versions;
}

}  // namespace

const VersionRange kProtocolVersions = versions_of_the_test();

}  // namespace millrace::rpc

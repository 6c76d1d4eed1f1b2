#include "broker/app/node/open_files.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <sys/resource.h>

#include "broker/app/logger.h"

namespace millrace::app {
namespace {

constexpr uint64_t kForConnections = 3'000;  // includes the process's other files
// Files for event loops, connections to other brokers, operators and probes, the metadata log, files that are written
// and renamed, and segments that retention closed but clients still read.
// Each replication thread has two connections to each other broker, so the reserve grows with the limit.
uint64_t for_the_rest(uint64_t limit) { return std::clamp<uint64_t>(limit / 8, 150, 8'192); }

uint64_t files_for(uint64_t limit, uint64_t configured) {
  return configured == 0 ? std::clamp<uint64_t>(limit / 8, 1'000, 65'536) : std::max<uint64_t>(configured, 16);
}

}  // namespace

Result<OpenFilesLimit> raise_open_files_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return Error{Errc::io, std::string("getrlimit: ") + std::strerror(errno)};
  OpenFilesLimit known{.before = limit.rlim_cur, .now = limit.rlim_max, .hard = limit.rlim_max};
  limit.rlim_cur = limit.rlim_max;
  if (known.before != known.hard && setrlimit(RLIMIT_NOFILE, &limit) != 0) {
    return Error{Errc::permission_denied, std::string("setrlimit: ") + std::strerror(errno)};
  }
  return known;
}

OpenFilesShares share_open_files(uint64_t limit, uint64_t files_wanted) {
  const uint64_t shared = limit - std::min(for_the_rest(limit), limit / 2);
  const uint64_t files = std::min(files_for(limit, files_wanted), shared / 2);
  return {.files = static_cast<size_t>(files),
          .connections = static_cast<int32_t>(std::min<uint64_t>(shared - files, INT32_MAX))};
}

OpenFilesShares share_open_files(uint64_t files_wanted) {
  rlimit limit{};
  const bool is_known = getrlimit(RLIMIT_NOFILE, &limit) == 0;
  return share_open_files(is_known ? limit.rlim_cur : RLIM_INFINITY, files_wanted);
}

void raise_and_log_open_files_limit(uint64_t files) {
  const Result<OpenFilesLimit> limit = raise_open_files_limit();
  if (!limit) return kLog.warn("could not raise the limit of open files", {{"error", limit.error().to_string()}});
  files = files_for(limit->now, files);
  if (limit->hard >= files + kForConnections) {
    return kLog.info("open files", {{"limit", limit->now}, {"was", limit->before}});
  }
  const OpenFilesShares shares = share_open_files(limit->now, files);
  kLog.warn("the limit of open files is low: raise it (ulimit -Hn, LimitNOFILE=)",
            {{"limit", limit->now},
             {"was", limit->before},
             {"wanted", files + kForConnections},
             {"for_connections", shares.connections},
             {"for_files", shares.files}});
}

}  // namespace millrace::app

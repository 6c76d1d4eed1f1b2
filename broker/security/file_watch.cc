#include "broker/security/file_watch.h"

#include <utility>

#include "broker/security/logger.h"

namespace millrace::security {

Result<FileWatch::Contents> FileWatch::read() const {
  Contents contents;
  for (const std::string& path : paths_) {
    Result<std::string> content = path.empty() ? std::string() : io::read_small_file(fs_, path);
    if (!content) return Error{Errc::invalid_config, content.error().to_string()};
    contents.push_back(std::move(*content));
  }
  return contents;
}

Status FileWatch::load() {
  const Result<Contents> contents = read();
  const Status outcome = contents ? take_(*contents, true) : contents.error();
  if (!outcome) return Error{Errc::invalid_config, subject_ + ": " + outcome.error().context};
  taken_ = seen_ = *contents;
  return ok();
}

void FileWatch::look() {
  const Result<Contents> contents = read();
  is_current_ = contents && *contents == taken_;
  if (contents && std::exchange(seen_, *contents) != *contents && !is_current_) return;
  const Status outcome = is_current_ ? ok() : contents ? take_(*contents, false) : contents.error();
  if (outcome) {
    if (!std::exchange(is_current_, true)) kLog.info("changed files are in use", {{"subject", subject_}});
    taken_ = *contents;
    problem_.clear();
  } else if (std::exchange(problem_, outcome.error().context) != outcome.error().context) {
    kLog.error("changed files cannot be used; the broker keeps the previous ones",
               {{"subject", subject_}, {"why", problem_}});
  }
}

}  // namespace millrace::security

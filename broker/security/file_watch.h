#pragma once

#include <functional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/io/file_system.h"

namespace millrace::security {

// Files that belong together, such as a key and its certificate. It compares contents, so it does not matter how a file
// is replaced. Used on one thread at a time.
class FileWatch {
 public:
  using Contents = std::vector<std::string>;  // one for each path; empty for an empty path
  // Uses all contents or none. `is_first`: there is nothing to keep after an error.
  using Take = std::function<Status(const Contents& contents, bool is_first)>;

  FileWatch(io::FileSystem& fs, std::string subject, std::vector<std::string> paths, Take take)
      : fs_(fs), subject_(std::move(subject)), paths_(std::move(paths)), take_(std::move(take)) {}

  // Error: invalid_config, with the subject.
  Status load();
  // Takes contents that have changed and are the same at two looks in a row: a file may be half written. After an
  // error it logs the reason once, and tries again at each look.
  void look();

  bool is_current() const { return is_current_; }  // the last look has found the contents that are in use
  bool has_failed() const { return !problem_.empty(); }

 private:
  Result<Contents> read() const;

  io::FileSystem& fs_;
  const std::string subject_;
  const std::vector<std::string> paths_;
  const Take take_;
  Contents taken_, seen_;
  bool is_current_ = true;
  std::string problem_;
};

}  // namespace millrace::security

#pragma once

#include <memory>
#include <string>

#include "broker/base/clock.h"
#include "broker/security/file_watch.h"
#include "broker/security/latest.h"
#include "broker/security/settings.h"
#include "broker/tls/context.h"

namespace millrace::security {

struct Keys {
  tls::Material material;
  std::shared_ptr<const tls::Context> context;  // of a server
  Timestamp expires_ms = kNoTimestamp;          // of the first certificate of the own chain that does
};

// The keys of one port. New connections get the newest ones; open connections keep theirs while their clients stay
// trusted.
class KeySource {
 public:
  KeySource(KeySettings settings, io::FileSystem& fs, const Clock& clock);

  // Refuses truststores for which `check` fails. Call it before load().
  void check_trust(std::function<Status(const std::string& trusted)> check) { check_trust_ = std::move(check); }
  FileWatch& files() { return files_; }  // call load() before current()
  const std::string& port() const { return settings_.port; }
  std::shared_ptr<const Keys> current() const { return keys_.get(); }  // any thread

 private:
  Status take(const FileWatch::Contents& contents, bool is_first);

  const KeySettings settings_;
  const Clock& clock_;
  std::function<Status(const std::string&)> check_trust_;
  FileWatch files_;
  Latest<Keys> keys_;
};

}  // namespace millrace::security

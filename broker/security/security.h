#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/security/authorizer.h"
#include "broker/security/guard.h"

namespace millrace::security {

struct SecurityOptions {
  Settings settings;
  int32_t broker = 0;
  io::FileSystem* fs = nullptr;
  const Clock* clock = nullptr;
  io::EventLoop* loop = nullptr;  // may block; stop it before this object ends
  std::function<io::EventLoop&()>
      new_loop;  // likewise; each issuer of tokens gets one, so that it can delay nothing else
  const metadata::ImageStore* images = nullptr;
  // Called on the loop every kLookEvery, with the new lines of the audit log. May be empty.
  std::function<void(const std::vector<std::string>&)> on_audit{};
};

// All parts of a broker that its security settings ask for. Thread-safe.
class Security {
 public:
  static constexpr std::chrono::milliseconds kLookEvery{500};  // at files, and at the audit log
  static constexpr uint64_t kAuditBytesMax = 100 << 20;        // then the file becomes FILE.1

  explicit Security(SecurityOptions options);
  // Reads all files, and begins to watch them. Error: invalid_config.
  Status start();
  // Writes the last lines of the audit log. Call after the loop has stopped.
  void finish();

  // Null if the settings have none.
  Guard* guard_of(const std::string& listener) const;
  Authorizer* authorizer() { return authorizer_ ? &*authorizer_ : nullptr; }
  Audit& audit() { return audit_; }
  const KeySource* rpc_keys() const { return rpc_keys_ ? &*rpc_keys_ : nullptr; }
  const KeySource* http_keys() const { return http_keys_ ? &*http_keys_ : nullptr; }

  std::vector<const KeySource*> all_keys() const;
  SecurityMetrics& metrics() { return metrics_; }
  // Changed files and signing keys that the broker cannot use.
  int unusable_sources() const { return unusable_.load(std::memory_order_relaxed); }
  // Whether all files are in use as they were at the last look.
  bool is_current() const { return is_current_.load(std::memory_order_acquire); }

 private:
  void keep_clients_from_rpc();
  Status check_apart(const Guard& guard, const std::string& of_clients, const std::string& of_brokers) const;
  void look();
  void write_audit(const std::vector<std::string>& lines);
  Status append_audit(const std::string& text) const;

  const SecurityOptions options_;
  SecurityMetrics metrics_;
  Audit audit_;
  std::optional<Authorizer> authorizer_;
  std::vector<std::unique_ptr<Guard>> guards_;
  std::optional<KeySource> rpc_keys_, http_keys_;
  std::vector<FileWatch*> files_;  // used on the loop
  bool audit_fails_ = false;       // likewise
  std::atomic<int> unusable_{0};
  std::atomic<bool> is_current_{true};
};

}  // namespace millrace::security

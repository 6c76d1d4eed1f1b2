#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "broker/io/network.h"

struct ssl_st;

namespace millrace::tls {

// Follows the sending side of a server with TLS 1.3, so that the kernel can continue it. OpenSSL can do that by itself
// only on a socket that it owns.
class SendingState {
 public:
  // `line` is from OpenSSL's key log. Null unless it has the server's first secret for data of the application.
  static std::unique_ptr<SendingState> of_server(const char* line);
  explicit SendingState(std::vector<unsigned char> secret) : secret_(std::move(secret)) {}
  ~SendingState();
  SendingState(const SendingState&) = delete;
  SendingState& operator=(const SendingState&) = delete;

  void count_record() { ++records_; }

  // Returns whether `stream` encrypts from now on. It must have taken all counted records.
  bool hand_to(io::Stream& stream, const ssl_st& ssl) const;

 private:
  std::vector<unsigned char> secret_;
  uint64_t records_ = 0;
};

}  // namespace millrace::tls

#include "broker/io/posix/kernel_tls.h"

#include <array>
#include <cstring>

#include <endian.h>
#include <linux/tls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace millrace::io::posix {
namespace {

template <class Info>
bool set_keys(int fd, uint16_t cipher, const RecordKeys& keys) {
  Info info{};
  if (keys.key.size() != sizeof info.key) return false;
  info.info = {.version = TLS_1_3_VERSION, .cipher_type = cipher};
  const uint64_t sequence = htobe64(keys.sequence);
  std::memcpy(info.key, keys.key.data(), sizeof info.key);
  std::memcpy(info.salt, keys.iv.data(), sizeof info.salt);
  std::memcpy(info.iv, keys.iv.data() + sizeof info.salt, sizeof info.iv);
  std::memcpy(info.rec_seq, &sequence, sizeof info.rec_seq);
  const bool is_set = ::setsockopt(fd, SOL_TLS, TLS_TX, &info, sizeof info) == 0;
  explicit_bzero(&info, sizeof info);
  return is_set;
}

}  // namespace

bool start_kernel_tls(int fd, const RecordKeys& keys) {
  if (::setsockopt(fd, IPPROTO_TCP, TCP_ULP, "tls", sizeof "tls") != 0) return false;
  return set_keys<tls12_crypto_info_aes_gcm_128>(fd, TLS_CIPHER_AES_GCM_128, keys) ||
         set_keys<tls12_crypto_info_aes_gcm_256>(fd, TLS_CIPHER_AES_GCM_256, keys);
}

void send_close_notify(int fd) {
  constexpr unsigned char kAlertRecord = 21;
  std::array<unsigned char, 2> alert{1, 0};  // a warning: close_notify
  iovec content{alert.data(), alert.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof kAlertRecord)> control{};
  msghdr message{};
  message.msg_iov = &content;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  cmsghdr* const type = CMSG_FIRSTHDR(&message);
  type->cmsg_level = SOL_TLS;
  type->cmsg_type = TLS_SET_RECORD_TYPE;
  type->cmsg_len = CMSG_LEN(sizeof kAlertRecord);
  *CMSG_DATA(type) = kAlertRecord;
  ::sendmsg(fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

}  // namespace millrace::io::posix

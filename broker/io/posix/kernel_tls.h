#pragma once

#include "broker/io/network.h"

// Linux's TLS for sending on a connected TCP socket (Documentation/networking/tls.rst).
namespace millrace::io::posix {

// Returns false if the kernel lacks the module or the cipher. The socket then sends bytes as before.
bool start_kernel_tls(int fd, const RecordKeys& keys);

// Does nothing if the socket has no room.
void send_close_notify(int fd);

}  // namespace millrace::io::posix

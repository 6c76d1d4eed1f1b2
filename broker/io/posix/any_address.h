#pragma once

#include <string>

#include <httplib.h>

#include "broker/io/posix/socket_address.h"

namespace millrace::io::posix {

inline bool has_failed_to_connect(httplib::Error error) {
  return error == httplib::Error::Connection || error == httplib::Error::ConnectionTimeout;
}

// Calls `send`, which sends one request with `client`, for each address of `host` until one accepts the connection.
// httplib 0.18 itself gives up at the first address that times out.
template <class Client, class Send>
httplib::Result send_to_any_address(Client& client, const std::string& host, AddressesOf addresses_of,
                                    const Send& send) {
  httplib::Result answer = client.is_socket_open() ? send() : httplib::Result(nullptr, httplib::Error::Connection);
  if (!has_failed_to_connect(answer.error())) return answer;
  for (const std::string& address : addresses_of(host)) {
    client.set_hostname_addr_map({{host, address}});
    answer = send();
    if (!has_failed_to_connect(answer.error())) break;
  }
  client.set_hostname_addr_map({});  // the address may be outdated when the client has to connect again
  return answer;
}

}  // namespace millrace::io::posix

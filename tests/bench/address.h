#pragma once

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>

#include <arpa/inet.h>

// Parses [HOST:]PORT for the load programs. HOST is an IPv4 address, 127.0.0.1 by default. An error ends the program.
inline sockaddr_in address_of(const std::string& text) {
  const size_t colon = text.find(':');
  const bool has_host = colon != std::string::npos;
  const auto port = static_cast<uint16_t>(std::stoi(has_host ? text.substr(colon + 1) : text));
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {}, .sin_zero = {}};
  if (inet_pton(AF_INET, has_host ? text.substr(0, colon).c_str() : "127.0.0.1", &address.sin_addr) != 1) {
    std::fprintf(stderr, "not an IPv4 address: %s\n", text.c_str());
    std::exit(2);
  }
  return address;
}

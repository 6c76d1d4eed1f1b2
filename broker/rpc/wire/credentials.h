#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/tls/stores.h"

namespace grpc {
class ChannelCredentials;
class ServerCredentials;
}  // namespace grpc

// Mutual TLS for the RPC port. Each certificate that the material trusts may call it. The server's certificate must
// name the host that the caller has dialed.
namespace millrace::rpc {

// Returns the newest material, never null. Any thread.
using MaterialSource = std::function<std::shared_ptr<const tls::Material>()>;

// A channel keeps this material, so replace channels after a change.
std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const tls::Material& material);
// Each new connection gets the newest material. Keep the result until the server has ended.
std::shared_ptr<grpc::ServerCredentials> server_credentials(MaterialSource source);

// By this a broker tells an operator which certificates it uses. It reveals nothing about the key.
std::string digest_of(const tls::Material& material);

}  // namespace millrace::rpc

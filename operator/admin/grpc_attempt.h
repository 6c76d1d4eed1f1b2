#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include <grpc/support/time.h>
#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include "broker/base/result.h"
#include "broker/io/network.h"
#include "broker/rpc/wire/credentials.h"
#include "broker/rpc/wire/handshake.h"

namespace millrace::admin {

// Parts of GrpcClusterAdmin: a call to one address, and the record of failed calls.

// Does not connect yet. Without keys, the channel has plain text.
std::shared_ptr<grpc::Channel> channel_to(const io::Endpoint& at, const tls::Material* keys);

using Deadline = gpr_timespec;  // on the monotonic clock

Deadline deadline_in(std::chrono::milliseconds time);
// Whether at least a millisecond is left.
bool has_time_left(Deadline deadline);

// Why an address did not serve a call, ordered by how much the failure says about the cluster. After each of these
// failures the next address is asked. A rejection by the controller holds for the whole cluster.
struct Failure {
  enum class Kind : uint8_t { unreachable, stranger, no_controller, refusal };
  Kind kind = Kind::unreachable;
  Error why;
};
// Reduces the error codes of failures to those that callers distinguish.
Errc told_as(Errc code);

// The failures of one call at all addresses that did not serve it. Not thread-safe.
class Failures {
 public:
  void add(const io::Endpoint& at, const Failure& failure);
  // Whether an address may have carried out the call although its answer was lost.
  bool may_have_happened() const { return may_have_happened_; }
  Error error() const;  // the most informative failure; its message names all failures. Requires at least one failure

 private:
  std::string words_;
  std::optional<Failure> worst_;
  bool may_have_happened_ = false;
};

// The state of one call: its metadata, its deadline and, when it has ended, the identity of the server.
class Attempt {
 public:
  Attempt(std::string cluster_id, Deadline deadline);  // cluster_id "": unknown
  grpc::ClientContext* context() { return &context_; }

  // Call it when the call has ended. Returns nothing if the reply comes from this cluster.
  std::optional<Failure> failure(const grpc::Status& status, const io::Endpoint& at) const;

 private:
  Status check_server(const io::Endpoint& at) const;

  const rpc::Identity self_;
  grpc::ClientContext context_;
};

}  // namespace millrace::admin

#pragma once

#include <cstdint>
#include <utility>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/protocol/reader.h"
#include "broker/server/reply.h"
#include "broker/server/request_context.h"

namespace millrace::server {

struct Services;

// A request with its header decoded and its body still encoded.
struct RawRequest {
  Services& services;
  RequestContext context;
  Bytes body;  // owned by this request; handlers may keep slices of it (record data)
  ReplySlot reply;
};

// A row of the table in handlers/handlers.cc, which is the only definition of the served API versions. ApiVersions,
// dispatch and metric labels use it.
struct Handler {
  protocol::ApiKey api;
  int16_t version_min = 0;  // lowest accepted version
  int16_t version_max = 0;
  int16_t advertised_min = 0;  // lowest version in ApiVersions; below version_min for Produce only (KAFKA-18659)
  void (*run)(RawRequest request) = nullptr;
  bool on_controller = false;  // only the controller answers; other brokers forward the request
  // The controller recognizes a repeated request, so brokers forward it again after a lost answer. Implies
  // on_controller.
  bool knows_repeats = false;
  // ApiVersions announces it only from this level of millrace.version on (metadata/image/features.h). Clients that know
  // of no such API tell their users that the brokers are too old.
  int16_t level_min = 0;
  // Millrace's own API. ApiVersions never announces it, so that other clients do not meet an unknown key.
  bool is_private = false;
};

// Closes the connection because a request's body does not decode. Counts that, and logs it at a limited rate.
void refuse_body(RawRequest request, const Error& error);

// Adapts a typed handler to Handler::run. A handler's file contains
//
//   void handle_fetch(Services& services, RequestContext context, protocol::FetchRequest request,
//                     Reply<protocol::FetchResponse> reply);
//   void run_fetch(RawRequest request) { run_typed<&handle_fetch>(std::move(request)); }
//
// and handlers.h declares run_fetch. The handler runs on the connection's reactor, in the order of the connection's
// requests, and must not block. It may keep context, request and reply, and answer later (see purgatory.h). Meanwhile
// the connection's later requests are handled.
template <auto handle>
void run_typed(RawRequest request);

template <class Request, class Response>
using TypedHandler = void (*)(Services&, RequestContext, Request, Reply<Response>);

template <class Request, class Response>
void run_with(TypedHandler<Request, Response> handle, RawRequest request) {
  protocol::Reader reader(request.body);
  Request decoded;
  decoded.read(reader, request.context.version);
  if (!reader.ok()) return refuse_body(std::move(request), reader.status().error());
  request.reply.count_memory(reader.decoded_bytes());
  handle(request.services, std::move(request.context), std::move(decoded), Reply<Response>(std::move(request.reply)));
}

template <auto handle>
void run_typed(RawRequest request) {
  run_with(handle, std::move(request));
}

}  // namespace millrace::server

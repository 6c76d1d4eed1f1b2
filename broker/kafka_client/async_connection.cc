#include "broker/kafka_client/async_connection.h"

#include "broker/kafka_client/error_words.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/messages/api_versions.h"
#include "broker/tls/tls_stream.h"

namespace millrace::kafka_client {

AsyncConnection::AsyncConnection(Transport transport, const Clock& clock, io::Endpoint address)
    : transport_(std::move(transport)), clock_(clock), codec_(transport_, std::move(address)) {}

AsyncConnection::~AsyncConnection() { close(); }

io::Task<Status> AsyncConnection::open() {
  std::string token;
  if (transport_.login && transport_.login->poll_token) {
    CO_TRY_ASSIGN(token, co_await await_token());
  }
  Status done = co_await connect();
  if (done) done = co_await learn_versions();
  if (done && transport_.login) done = co_await log_in(token);
  if (!done) close();
  co_return done;
}

void AsyncConnection::close() {
  if (link_) std::exchange(link_, nullptr)->close();
}

bool AsyncConnection::is_open() {
  if (link_ && ((renew_at_ && clock_.now() >= *renew_at_) || link_->has_ended())) close();
  return link_ != nullptr;
}

io::Task<Status> AsyncConnection::connect() {
  ENSURE(transport_.loop->is_current() && !link_);
  io::Completion<Result<std::shared_ptr<admin::Link>>> connected;
  // The callback may run after this object is gone.
  transport_.network->connect(
      *transport_.loop, codec_.address(), transport_.connect_timeout,
      [loop = transport_.loop, encryption = transport_.encryption, host = codec_.address().host,
       done = connected.callback(*transport_.loop)](Result<std::unique_ptr<io::Stream>> stream) {
        if (!stream) return done(stream.error());
        if (encryption) *stream = tls::TlsStream::connect(*encryption, std::move(*stream), host);
        done(std::make_shared<admin::Link>(*loop, std::move(*stream)));
      });
  const Result<std::shared_ptr<admin::Link>> link = co_await connected;
  if (!link) co_return codec_.explained(link.error());
  link_ = *link;
  co_return ok();
}

io::Task<Status> AsyncConnection::learn_versions() {
  const protocol::ApiVersionsRequest request;
  CO_TRY_ASSIGN(const protocol::ApiVersionsResponse response, co_await call(request, 0));
  if (response.error_code != 0) {
    // Callers take unsupported_version as a lasting property of the broker.
    const bool is_too_old = response.error_code == static_cast<int16_t>(protocol::ErrorCode::unsupported_version);
    co_return Error{is_too_old ? Errc::unsupported_version : Errc::io,
                    codec_.address().to_string() + ": " + admin::words_of(response.error_code)};
  }
  ApiVersions versions;
  for (const auto& api : response.api_keys) versions[api.api_key] = {api.min_version, api.max_version};
  codec_.set_versions(std::move(versions));
  co_return ok();
}

io::Task<Result<Bytes>> AsyncConnection::exchange(OutputChain frame, Duration timeout, admin::Link::Reading reading) {
  if (!link_) co_return codec_.explained({Errc::connection_closed, ""});
  io::Completion<Result<Bytes>> replied;
  link_->exchange(std::move(frame), timeout, replied.callback(*transport_.loop), reading);
  Result<Bytes> reply = co_await replied;
  if (!reply) {
    close();
    co_return explained(reply.error());
  }
  // Listeners with SASL answer ApiVersions before the login.
  unproven_ = unproven_ == Unproven::encryption ? Unproven::login : Unproven::nothing;
  co_return reply;
}

io::Task<Result<Bytes>> AsyncConnection::read_more(BytesView kept, size_t bytes_min, size_t bytes_max) {
  ENSURE(link_);
  io::Completion<Result<Bytes>> arrived;
  link_->read_more(kept, bytes_min, bytes_max, transport_.request_timeout, arrived.callback(*transport_.loop));
  Result<Bytes> part = co_await arrived;
  if (part) co_return part;
  close();
  co_return explained(part.error());
}

}  // namespace millrace::kafka_client

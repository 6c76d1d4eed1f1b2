// ShareAcknowledge (79): accepts, releases, rejects or renews records, and can close the share session.
#include "broker/protocol/messages/share_acknowledge.h"

#include "broker/handlers/handlers.h"
#include "broker/handlers/share/share_messages.h"

namespace millrace::server::handlers {

namespace {

using protocol::ShareAcknowledgeResponse;

class ShareAcknowledge final : public ShareOperation {
 public:
  ShareAcknowledge(Services& services, RequestContext context, ShareRequest request,
                   Reply<ShareAcknowledgeResponse> reply)
      : ShareOperation(services, std::move(context), std::move(request)), reply_(std::move(reply)) {}

 private:
  bool is_connection_open() const override { return reply_.is_connection_open(); }

  void send(ShareOutcome& outcome) override {
    const auto fill = [](auto& answer, const SharePartitionOutcome& partition) {
      set_share_error(partition.acknowledge_error, answer.error_code, answer.error_message);
    };
    reply_.send(share_response_of<ShareAcknowledgeResponse>(outcome, LeaderHints(services_, context_), fill));
  }

  Reply<ShareAcknowledgeResponse> reply_;
};

void handle_share_acknowledge(Services& services, RequestContext context, protocol::ShareAcknowledgeRequest request,
                              Reply<ShareAcknowledgeResponse> reply) {
  queues::ShareError malformed;
  if (request.share_session_epoch == queues::ShareSessions::kOpeningEpoch) {
    malformed = {protocol::ErrorCode::invalid_share_session_epoch, "Only ShareFetch can open a share session."};
  }
  ShareRequest common = share_request_of(request, /*keeps_empty=*/true);
  std::make_shared<ShareAcknowledge>(services, std::move(context), std::move(common), std::move(reply))
      ->start(malformed);
}

}  // namespace

void run_share_acknowledge(RawRequest request) { run_typed<&handle_share_acknowledge>(std::move(request)); }

}  // namespace millrace::server::handlers

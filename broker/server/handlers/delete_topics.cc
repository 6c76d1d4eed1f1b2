#include "broker/protocol/messages/delete_topics.h"

#include "broker/metadata/controller.h"
#include "broker/server/handler.h"
#include "broker/server/handlers/admin_reply.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::DeleteTopicsRequest;
using protocol::DeleteTopicsResponse;
using Asked = DeleteTopicsRequest::DeleteTopicState;

// A request has one of the two lists, depending on its version.
std::vector<Asked> asked_topics(DeleteTopicsRequest& request) {
  std::vector<Asked> asked = std::move(request.topics);
  for (std::string& name : request.topic_names) asked.emplace_back().name = std::move(name);
  return asked;
}

Status check_identifies(const Asked& topic) {
  if (topic.name.has_value() == topic.topic_id.is_zero()) return ok();
  return Error{Errc::invalid_argument, topic.name ? "the request specifies both the name and the id of a topic"
                                                  : "the request specifies neither the name nor the id of a topic"};
}

void fail(auto& out, const Error& error, int16_t version) {
  set_outcome(out, error);
  // This error code exists since version 3.
  if (error.code == Errc::topic_deletion_disabled && version < 3) {
    out.error_code = static_cast<int16_t>(protocol::ErrorCode::invalid_request);
  }
}

DeleteTopicsResponse answer(const std::vector<Asked>& asked, const Result<metadata::DeleteTopicsReply>& reply,
                            int16_t version) {
  DeleteTopicsResponse response;
  size_t next = 0;  // index in the reply, which lacks invalid requests
  for (const Asked& topic : asked) {
    auto& out = response.responses.emplace_back();
    out.name = topic.name;
    out.topic_id = topic.topic_id;
    if (const Status identifies = check_identifies(topic); !identifies) {
      fail(out, identifies.error(), version);
      continue;
    }
    if (!reply) {
      fail(out, reply.error(), version);
      continue;
    }
    const Result<metadata::DeletedTopic>& deleted = reply->topics[next++];
    if (!deleted) {
      fail(out, deleted.error(), version);
      continue;
    }
    out.name = deleted->name;
    out.topic_id = deleted->id;
  }
  return response;
}

void handle_delete_topics(Services& services, RequestContext context, DeleteTopicsRequest request,
                          Reply<DeleteTopicsResponse> reply) {
  const int16_t version = context.version;
  const std::vector<Asked> asked = asked_topics(request);
  metadata::DeleteTopics command;
  for (const Asked& topic : asked) {
    if (!check_identifies(topic)) continue;
    if (topic.name) {
      command.topics.emplace_back(*topic.name);
    } else {
      command.topics.emplace_back(topic.topic_id);
    }
  }
  auto timed = std::make_shared<TimedReply<DeleteTopicsResponse>>(std::move(reply));
  timed->expire_after(context, request.timeout_ms, [asked, version] {
    return answer(asked, Error{Errc::timed_out, "the topic may still be deleted"}, version);
  });
  services.controller->delete_topics(std::move(command),
                                     timed->with([asked, version](const Result<metadata::DeleteTopicsReply>& deleted) {
                                       return answer(asked, deleted, version);
                                     }));
}

}  // namespace

void run_delete_topics(RawRequest request) { run_typed<&handle_delete_topics>(std::move(request)); }

}  // namespace millrace::server::handlers

#include "broker/protocol/messages/delete_topics.h"

#include "broker/handlers/admin/mutation_charge.h"
#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/controller/controller.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::DeleteTopicsRequest;
using protocol::DeleteTopicsResponse;

struct Asked {
  std::optional<std::string> name;
  Uuid topic_id{};
  std::string known_name{};  // empty if the topic does not exist
  bool is_throttled = false;
  std::optional<security::Denial> denial{};
};

// A request has one of the two lists, depending on its version.
std::vector<Asked> asked_topics(DeleteTopicsRequest& request) {
  std::vector<Asked> asked;
  asked.reserve(request.topics.size() + request.topic_names.size());
  for (auto& topic : request.topics) asked.push_back({std::move(topic.name), topic.topic_id});
  for (std::string& name : request.topic_names) asked.emplace_back().name = std::move(name);
  return asked;
}

Status check_identifies(const Asked& topic) {
  if (topic.name.has_value() == topic.topic_id.is_zero()) return ok();
  return Error{Errc::invalid_argument, topic.name ? "the request specifies both the name and the id of a topic"
                                                  : "the request specifies neither the name nor the id of a topic"};
}

// A client that may describe a missing topic learns that it is missing.
void check_rights(const Access& access, const metadata::TopicImage* known, Asked& topic) {
  if (!topic.name && known == nullptr) {
    // The controller may know the id by now, and must not delete a topic whose rights are unknown.
    if (!access.has(on_cluster(Operation::remove)))
      topic.denial = {protocol::ErrorCode::unknown_topic_id, "unknown topic id"};
    return;
  }
  const std::string& name = known == nullptr ? *topic.name : known->name;
  if (!access.has(on_cluster(Operation::remove))) {
    if (topic.name) topic.denial = access.deny(on_topic(Operation::describe, name));
    if (!topic.denial && known == nullptr) {
      topic.denial = {protocol::ErrorCode::unknown_topic_or_partition, "the topic does not exist"};
    }
    if (!topic.denial) topic.denial = access.deny(on_topic(Operation::remove, name));
  }
  if (!topic.denial) {
    topic.denial = access.begin_change(on_topic(Operation::remove, name));
    return;
  }
  if (topic.name) return;
  if (access.has(on_topic(Operation::describe, name))) {
    topic.name = name;
  } else {
    topic.denial->message = "the client needs DELETE on the topic";
  }
}

void fail(auto& out, const Error& error, int16_t version) {
  set_outcome(out, error);
  // This error code exists since version 3.
  if (error.code == Errc::topic_deletion_disabled && version < 3) {
    out.error_code = static_cast<int16_t>(protocol::ErrorCode::invalid_request);
  }
}

DeleteTopicsResponse answer(const std::vector<Asked>& asked, const Result<metadata::DeleteTopicsReply>& reply,
                            MutationCharge& charge, int16_t version) {
  DeleteTopicsResponse response;
  size_t next = 0;  // index in the reply, which lacks invalid, denied and throttled topics
  for (const Asked& topic : asked) {
    auto& out = response.responses.emplace_back();
    out.name = topic.name;
    out.topic_id = topic.topic_id;
    if (topic.denial) {
      topic.denial->set(out);
      continue;
    }
    if (const Status identifies = check_identifies(topic); !identifies) {
      fail(out, identifies.error(), version);
      continue;
    }
    if (topic.is_throttled) {
      MutationCharge::refuse(out);
      continue;
    }
    if (!reply) {
      charge.failed(topic.known_name, reply.error());
      fail(out, reply.error(), version);
      continue;
    }
    const Result<metadata::DeletedTopic>& deleted = reply->topics[next++];
    if (!deleted) {
      charge.failed(topic.known_name, deleted.error());
      fail(out, deleted.error(), version);
      continue;
    }
    out.name = deleted->name;
    out.topic_id = deleted->id;
  }
  response.throttle_time_ms = charge.throttle_time_ms();
  return response;
}

void handle_delete_topics(Services& services, RequestContext context, DeleteTopicsRequest request,
                          Reply<DeleteTopicsResponse> reply) {
  const int16_t version = context.version;
  constexpr int16_t kFirstQuotaErrorVersion = 5;
  const auto charge = std::make_shared<MutationCharge>(context, version >= kFirstQuotaErrorVersion);
  const metadata::ImagePointer image = services.images->load();
  std::vector<Asked> asked = asked_topics(request);
  const Access access(services, context);
  metadata::DeleteTopics command;
  for (Asked& topic : asked) {
    if (!check_identifies(topic)) continue;
    const auto* const known = topic.name ? image->find_topic(*topic.name) : image->find_topic(topic.topic_id);
    check_rights(access, known, topic);
    if (topic.denial) continue;
    if (known != nullptr) {
      topic.known_name = known->name;
      topic.is_throttled = !charge->admit(known->name, static_cast<int64_t>(known->partitions.size()));
    }
    if (topic.is_throttled) continue;
    if (topic.name) {
      command.topics.emplace_back(*topic.name);
    } else {
      command.topics.emplace_back(topic.topic_id);
    }
  }
  auto timed = std::make_shared<TimedReply<DeleteTopicsResponse>>(std::move(reply));
  timed->expire_after(context, request.timeout_ms, [asked, charge, version] {
    return answer(asked, Error{Errc::timed_out, "the topic may still be deleted"}, *charge, version);
  });
  services.controller->delete_topics(
      std::move(command), timed->with([asked, charge, version](const Result<metadata::DeleteTopicsReply>& deleted) {
        return answer(asked, deleted, *charge, version);
      }));
}

}  // namespace

void run_delete_topics(RawRequest request) { run_typed<&handle_delete_topics>(std::move(request)); }

}  // namespace millrace::server::handlers

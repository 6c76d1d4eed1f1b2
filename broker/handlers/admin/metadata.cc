#include "broker/protocol/messages/metadata.h"

#include <algorithm>
#include <memory>
#include <set>

#include "broker/handlers/admin/cluster_answer.h"
#include "broker/handlers/admin/failovers.h"
#include "broker/handlers/admin/mutation_charge.h"
#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/controller/controller.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/topic_name.h"
#include "broker/server/handler.h"
#include "broker/server/login.h"
#include "broker/server/purgatory.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using metadata::ClusterImage;
using protocol::ErrorCode;
using protocol::MetadataRequest;
using protocol::MetadataResponse;

constexpr int16_t code_of(ErrorCode error) { return static_cast<int16_t>(error); }

// Topics that could not be created, and why.
using CreationErrors = std::map<std::string, Errc>;

struct Asked {
  int16_t version;
  std::string listener;
  MetadataRequest request;
  Access access;
  std::set<std::string, std::less<>> uncreatable{};  // missing topics that the client may not create
  bool is_of_librdkafka = false;
};

bool asks_for_all(const MetadataRequest& request, int16_t version) {
  return !request.topics || (version == 0 && request.topics->empty());
}

// If any topic is asked for by id, names are ignored.
bool asks_by_id(const MetadataRequest& request) {
  return request.topics && std::any_of(request.topics->begin(), request.topics->end(),
                                       [](const auto& topic) { return !topic.topic_id.is_zero(); });
}

void add_partition(auto& answer, const ClusterImage& image, const metadata::PartitionImage& partition, int32_t index,
                   const Asked& asked) {
  auto& out = answer.partitions.emplace_back();
  LeaderAnswer leader = leader_on(image, partition, asked.listener);
  if (leader.error == ErrorCode::listener_not_found && asked.version < 6) {
    leader.error = ErrorCode::leader_not_available;
  }
  out.error_code = code_of(leader.error);
  out.partition_index = index;
  out.leader_id = leader.leader;
  out.leader_epoch = partition.leader_epoch.value();
  out.offline_replicas = offline_of(image, partition.replicas);
  if (asked.version == 0) {  // has no offline replicas: omits them and reports an error
    out.replica_nodes = online_of(image, partition.replicas);
    out.isr_nodes = online_of(image, partition.isr);
    if (leader.error == ErrorCode::none && !out.offline_replicas.empty()) {
      out.error_code = code_of(ErrorCode::replica_not_available);
    }
  } else {
    out.replica_nodes = ids_of(partition.replicas);
    out.isr_nodes = ids_of(partition.isr);
  }
}

void add_topic(MetadataResponse& response, const ClusterImage& image, const metadata::TopicImage& topic,
               const Asked& asked) {
  auto& out = response.topics.emplace_back();
  out.name = topic.name;
  out.topic_id = topic.id;
  out.is_internal = metadata::is_internal_topic(topic.name);
  if (asked.request.include_topic_authorized_operations)
    out.topic_authorized_operations = asked.access.operations_on(ResourceType::topic, topic.name);
  out.partitions.reserve(topic.partitions.size());
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    add_partition(out, image, topic.partitions[i], static_cast<int32_t>(i), asked);
  }
}

void add_unknown(MetadataResponse& response, const std::string& name, const Asked& asked,
                 const CreationErrors& errors) {
  auto& out = response.topics.emplace_back();
  out.name = name;
  if (asked.request.include_topic_authorized_operations)
    out.topic_authorized_operations = asked.access.operations_on(ResourceType::topic, name);
  out.is_internal = metadata::is_internal_topic(name);
  out.error_code = code_of(ErrorCode::unknown_topic_or_partition);
  if (!metadata::check_topic_name(name)) out.error_code = code_of(ErrorCode::invalid_topic_exception);
  if (const auto found = errors.find(name); found != errors.end()) {
    out.error_code = code_of(admin_error_code(found->second));
    // The controller cannot create the topic now. Clients retry after LEADER_NOT_AVAILABLE.
    if (found->second == Errc::overloaded || found->second == Errc::timed_out || found->second == Errc::shutting_down ||
        found->second == Errc::topic_already_exists) {
      out.error_code = code_of(ErrorCode::leader_not_available);
    }
  }
}

void add_asked_topics(MetadataResponse& response, const ClusterImage& image, const Asked& asked,
                      const CreationErrors& errors) {
  const bool by_id = asks_by_id(asked.request);
  std::set<std::string_view> named;  // answers a repeated name once
  std::set<Uuid> identified;
  for (const auto& topic : *asked.request.topics) {
    if (by_id) {
      if (topic.topic_id.is_zero() || !identified.insert(topic.topic_id).second) continue;
      const metadata::TopicImage* const found = image.find_topic(topic.topic_id);
      if (found != nullptr && asked.access.may(on_topic(Operation::describe, found->name))) {
        add_topic(response, image, *found, asked);
      } else {
        auto& out = response.topics.emplace_back();
        out.name = std::nullopt;
        out.topic_id = topic.topic_id;
        out.error_code =
            code_of(found == nullptr ? ErrorCode::unknown_topic_id : ErrorCode::topic_authorization_failed);
      }
      continue;
    }
    if (!topic.name || !named.insert(*topic.name).second) continue;
    if (asked.uncreatable.contains(*topic.name) || !asked.access.may(on_topic(Operation::describe, *topic.name))) {
      response.topics.push_back({.error_code = code_of(ErrorCode::topic_authorization_failed), .name = topic.name});
    } else if (const metadata::TopicImage* found = image.find_topic(*topic.name)) {
      add_topic(response, image, *found, asked);
    } else {
      add_unknown(response, *topic.name, asked, errors);
    }
  }
}

// Whether the response should list a fenced broker, from which the client may still have to move a partition. Requests
// that only look for brokers must not get it, because their clients go on to call each one.
bool stays_listed(const Services& services, const metadata::BrokerImage& broker, const Asked& asked,
                  const MetadataResponse& response) {
  if (services.failovers == nullptr) return false;
  const std::chrono::milliseconds fenced_for{services.clock->wall_ms() - broker.state_since_ms};
  const bool may_be_in_use = asked.is_of_librdkafka && !asks_for_all(asked.request, asked.version) &&
                             std::chrono::abs(fenced_for) < Failovers::kListedForLibrdkafka;
  if (!may_be_in_use && !services.failovers->is_recent(broker, services.clock->now())) return false;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      const auto& offline = partition.offline_replicas;
      if (std::find(offline.begin(), offline.end(), broker.id.value()) != offline.end()) return true;
    }
  }
  return false;
}

MetadataResponse answer(const Services& services, const ClusterImage& image, const Asked& asked,
                        const CreationErrors& errors) {
  MetadataResponse response;
  if (asks_for_all(asked.request, asked.version)) {
    response.topics.reserve(image.topics().size());
    for (const auto& [name, topic] : image.topics()) {
      if (asked.access.has(on_topic(Operation::describe, name))) add_topic(response, image, *topic, asked);
    }
  } else {
    add_asked_topics(response, image, asked, errors);
  }
  std::vector<BrokerAddress> addresses = brokers_on(image, asked.listener, true);
  std::erase_if(addresses, [&](const BrokerAddress& one) {
    return one.broker->fenced && !stays_listed(services, *one.broker, asked, response);
  });
  // All brokers are fenced while the last one stops. librdkafka 2.10 and later forget the brokers that a response
  // leaves out. Without any broker, a consumer that waits for a commit never connects again.
  if (std::all_of(addresses.begin(), addresses.end(), [](const BrokerAddress& one) { return one.broker->fenced; }))
    addresses = brokers_on(image, asked.listener, true);
  for (const BrokerAddress& address : addresses) {
    auto& out = response.brokers.emplace_back();
    out.node_id = address.broker->id.value();
    out.host = address.endpoint->host;
    out.port = address.endpoint->port;
    if (!address.broker->rack.empty()) out.rack = address.broker->rack;
  }
  response.cluster_id = image.cluster_id;
  response.controller_id = controller_of(image);
  if (asked.request.include_cluster_authorized_operations)
    response.cluster_authorized_operations = cluster_operations(asked.access);
  return response;
}

// Versions 10 and 11 have ids and nullable names, but look-up by id exists since version 12.
bool is_valid(const MetadataRequest& request, int16_t version) {
  if (version < 10 || !request.topics) return true;
  return std::all_of(request.topics->begin(), request.topics->end(), [&](const auto& topic) {
    if (version < 12) return topic.name.has_value() && topic.topic_id.is_zero();
    return topic.name.has_value() || !topic.topic_id.is_zero();
  });
}

MetadataResponse refuse(const Asked& asked, ErrorCode error) {
  MetadataResponse response;
  if (!asked.request.topics) return response;
  for (const auto& topic : *asked.request.topics) {
    auto& out = response.topics.emplace_back();
    out.name = topic.name ? *topic.name : asked.version < 12 ? std::optional<std::string>("") : std::nullopt;
    out.topic_id = topic.topic_id;
    out.error_code = code_of(error);
  }
  return response;
}

// Returns the topics to create: those that the request names, that do not exist, and whose names are valid.
// Notes those that the client may not create.
std::vector<std::string> to_create(const ClusterImage& image, Asked& asked, const Services& services) {
  std::vector<std::string> names;
  if (asks_for_all(asked.request, asked.version) || asks_by_id(asked.request)) return names;
  if (!asked.request.allow_auto_topic_creation) return names;
  if (metadata::effective_broker_config(image, metadata::kAutoCreateTopics, *services.broker) != "true") return names;
  for (const auto& topic : *asked.request.topics) {
    if (!topic.name || image.find_topic(*topic.name) != nullptr || !metadata::check_topic_name(*topic.name)) continue;
    if (!asked.access.has(on_topic(Operation::describe, *topic.name))) continue;
    if (!asked.access.has(on_cluster(Operation::create)) &&
        !asked.access.may(on_topic(Operation::create, *topic.name))) {
      asked.uncreatable.insert(*topic.name);
    } else if (std::find(names.begin(), names.end(), *topic.name) == names.end()) {
      asked.access.note_change(on_topic(Operation::create, *topic.name));
      names.push_back(*topic.name);
    }
  }
  return names;
}

struct Creation : std::enable_shared_from_this<Creation> {
  Services& services;
  Asked asked;
  Reply<MetadataResponse> reply;
  MutationCharge charge;
  CreationErrors errors;
  struct Internal {
    bool offsets = false, transactions = false;
  };

  Creation(Services& services_of, const RequestContext& context, Asked what, Reply<MetadataResponse> to)
      : services(services_of), asked(std::move(what)), reply(std::move(to)), charge(context, true) {}

  // Waits the few milliseconds until the topics exist. After an error, clients would have to ask again.
  void start(std::vector<std::string> names) {
    const Internal internal{.offsets = std::erase(names, std::string(metadata::kOffsetsTopic)) > 0,
                            .transactions = std::erase(names, std::string(metadata::kTransactionsTopic)) > 0};
    metadata::CreateTopics command;
    const int64_t partitions =
        metadata::effective_broker_int(*services.images->load(), metadata::kNumPartitions, *services.broker);
    for (std::string& name : names) {
      if (charge.admit_new(name, partitions)) {
        command.topics.push_back({.name = std::move(name)});
      } else {
        errors[name] = Errc::overloaded;  // the client asks again
      }
    }
    if (command.topics.empty()) return make_internal(internal);
    std::vector<std::string> asked_names;
    for (const auto& topic : command.topics) asked_names.push_back(topic.name);
    services.controller->create_topics(
        std::move(command), [self = shared_from_this(), internal,
                             asked_names = std::move(asked_names)](Result<metadata::CreateTopicsReply> made) {
          self->charge.settle(made);
          if (!made) {
            for (const std::string& name : asked_names) self->errors[name] = made.error().code;
          } else {
            for (const auto& [name, topic] : made->topics) {
              if (!topic) self->errors[name] = topic.error().code;
            }
          }
          self->make_internal(internal);
        });
  }
  // Makes one topic after the other, with the configurations that brokers need.
  void make_internal(Internal wanted) {
    const auto then = [self = shared_from_this()](std::string_view name, Internal rest) {
      return [self, name, rest](const Result<int32_t>& made) {
        if (!made) self->errors[std::string(name)] = made.error().code;
        self->make_internal(rest);
      };
    };
    if (std::exchange(wanted.offsets, false)) {
      services.controller->ensure_offsets_topic(then(metadata::kOffsetsTopic, wanted));
    } else if (std::exchange(wanted.transactions, false)) {
      services.controller->ensure_transactions_topic(then(metadata::kTransactionsTopic, wanted));
    } else {
      finish();
    }
  }
  void finish() { reply.send(answer(services, *services.images->load(), asked, errors)); }
};

using HeldMetadata = std::shared_ptr<std::pair<Asked, Reply<MetadataResponse>>>;

// Answers once the partitions of a crashed broker have new leaders, or at once if no broker has crashed.
void answer_after_failover(Services& services, io::EventLoop& loop, const HeldMetadata& held) {
  const auto pending_until = [&services] {
    return services.failovers->pending_until(*services.images->load(), services.clock->now());
  };
  const auto send = [&services, held] {
    held->second.go_on(/*in_vain=*/false);  // Failovers limits the repeats
    held->second.send(answer(services, *services.images->load(), held->first, {}));
  };
  const std::optional<TimePoint> deadline = pending_until();
  if (!deadline) return send();
  services.purgatory->park(
      {.loop = &loop, .ready = [pending_until] { return !pending_until(); }, .finish = [send](WakeReason) { send(); }},
      std::array{watch_key(services.failovers)}, *deadline);
}

// Whether the client may be asking because it has just lost a leader, and would not ask again soon. Older versions of
// librdkafka send no name.
bool needs_grace(const Services& services, const ClusterImage& image, const RequestContext& context,
                 const Asked& asked) {
  if (!asked.request.topics || !(asked.is_of_librdkafka || context.connection->software_name.empty())) return false;
  const auto can_fail_over = [&](const metadata::PartitionImage& partition) {
    return partition.leader != services.broker->self && partition.isr.size() > 1;
  };
  const auto is_concerned = [&](const auto& named) {
    const metadata::TopicImage* topic = named.name ? image.find_topic(*named.name) : image.find_topic(named.topic_id);
    for (size_t i = 0; topic != nullptr && i < topic->partitions.size(); ++i) {
      if (can_fail_over(topic->partitions[i])) return true;
    }
    return false;
  };
  return services.failovers->grants_grace(context.connection->id, services.clock->now()) &&
         std::any_of(asked.request.topics->begin(), asked.request.topics->end(), is_concerned);
}

void handle_metadata(Services& services, RequestContext context, MetadataRequest request,
                     Reply<MetadataResponse> reply) {
  Asked asked{.version = context.version,
              .listener = context.connection->listener,
              .request = std::move(request),
              .access = Access(services, context),
              .is_of_librdkafka = Failovers::is_librdkafka(context.connection->software_name)};
  if (const auto& login = context.connection->login; login && login->has_failed()) {
    return reply.send_last(refuse(asked, ErrorCode::illegal_sasl_state));
  }
  if (!is_valid(asked.request, asked.version)) return reply.send(refuse(asked, ErrorCode::invalid_request));
  const metadata::ImagePointer image = services.images->load();
  std::vector<std::string> names = to_create(*image, asked, services);
  if (!names.empty()) {
    return std::make_shared<Creation>(services, context, std::move(asked), std::move(reply))->start(std::move(names));
  }
  const TimePoint now = services.clock->now();
  const bool is_pending = services.failovers != nullptr && services.failovers->pending_until(*image, now);
  const bool waits = is_pending || (services.failovers != nullptr && needs_grace(services, *image, context, asked));
  // Without hold(), a connection could queue many requests, whose responses would all be built at once.
  if (!waits || !reply.hold()) return reply.send(answer(services, *image, asked, {}));
  const auto held = std::make_shared<HeldMetadata::element_type>(std::move(asked), std::move(reply));
  io::EventLoop& loop = context.loop();
  if (is_pending) return answer_after_failover(services, loop, held);
  services.purgatory->park(
      {.loop = &loop,
       .ready = [] { return false; },
       .finish = [&services, &loop, held](WakeReason) { answer_after_failover(services, loop, held); }},
      std::array{watch_key(services.failovers)}, now + Failovers::kGrace);
}

}  // namespace

void run_metadata(RawRequest request) { run_typed<&handle_metadata>(std::move(request)); }

}  // namespace millrace::server::handlers

#include "operator/desired/quorum.h"

#include "broker/base/numbers.h"
#include "broker/base/uuid.h"
#include "operator/desired/names.h"

namespace millrace::desired {

int32_t voters_at_first(int32_t replicas) { return replicas < kVotersAtFirst ? 1 : kVotersAtFirst; }

int32_t voters_of(int32_t replicas) { return replicas < 3 ? 1 : replicas < 5 ? 3 : 5; }

std::string quorum_voters(const api::KafkaCluster& cluster) {
  std::string result;
  const auto add = [&](int32_t ordinal) {
    result += (result.empty() ? "" : ",") + std::to_string(ordinal) + "@" + pod_host(cluster, ordinal) + ":" +
              std::to_string(kRpcPort);
  };
  for (int32_t ordinal = 0; ordinal < voters_at_first(cluster.replicas); ++ordinal) add(ordinal);
  // After a loss all brokers continue with this broker's log. The others lost its address together with their volumes.
  const std::optional<int32_t> source = log_source(cluster.object.annotation(kLogFrom));
  if (source && *source >= voters_at_first(cluster.replicas)) add(*source);
  return result;
}

std::optional<int32_t> log_source(std::string_view log_from) {
  const int32_t source = leading_number<int32_t>(log_from).value_or(-1);
  return source < 0 ? std::nullopt : std::optional(source);
}

std::string cluster_id_from(std::string_view uid) {
  Uuid id;
  size_t nibbles = 0;
  for (const char c : uid) {
    const size_t digit = std::string_view("0123456789abcdef").find(c);
    if (digit == std::string_view::npos || nibbles == 2 * id.bytes.size()) continue;
    id.bytes[nibbles / 2] |= static_cast<std::byte>(nibbles % 2 == 0 ? digit << 4 : digit);
    ++nibbles;
  }
  return id.to_string();
}

}  // namespace millrace::desired

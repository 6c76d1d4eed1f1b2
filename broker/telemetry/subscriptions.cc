#include "broker/telemetry/subscriptions.h"

#include <algorithm>
#include <optional>
#include <set>

#include "broker/base/crc32c.h"
#include "broker/base/strings.h"
#include "broker/metadata/config/client_metrics_config.h"

namespace millrace::telemetry {
namespace {

constexpr std::string_view kAllMetrics = "*";

std::optional<std::string> subject_of(const Sender& sender, std::string_view selector) {
  if (selector == "client_instance_id") return sender.instance.to_string();
  if (selector == "client_id") return std::string(sender.client_id);
  if (selector == "client_software_name") return std::string(sender.software_name);
  if (selector == "client_software_version") return std::string(sender.software_version);
  if (selector == "client_source_address") return std::string(sender.address);
  if (selector == "client_source_port") return std::to_string(sender.port);
  return std::nullopt;
}

int32_t interval_of(const ConfigValues& values) {
  return static_cast<int32_t>(config_int(values, metadata::kSubscriptionInterval));
}

}  // namespace

Result<Selectors> Selectors::parse(std::string_view list) {
  TRY(metadata::normalize_subscription_config(metadata::kSubscriptionMatch.name, list));
  Selectors selectors;
  for (const std::string& item : split_list(list)) {
    const auto refused = [&](const std::string& why) {
      return Error{Errc::invalid_config, std::string("match: ").append(item).append(": ").append(why)};
    };
    const std::vector<std::string_view> parts = split(item, '=');
    if (parts.size() != 2 || parts[1].empty()) return refused("write it as NAME=EXPRESSION");
    const std::string name(trim(parts[0]));
    if (!subject_of({}, name)) {
      return refused(
          "the name must be client_id, client_instance_id, client_software_name, client_software_version, "
          "client_source_address or client_source_port");
    }
    const Result<machine::Pattern> pattern = machine::Pattern::parse(trim(parts[1]));
    if (!pattern) return refused(pattern.error().context);
    selectors.patterns_.insert_or_assign(name, *pattern);
  }
  return selectors;
}

bool Selectors::match(const Sender& sender) const {
  return std::all_of(patterns_.begin(), patterns_.end(), [&](const auto& selector) {
    const std::string subject = *subject_of(sender, selector.first);
    return subject.size() <= kSubjectBytesMax && selector.second.matches(subject);
  });
}

bool Demand::covers(std::string_view metric) const {
  if (!prefixes.empty() && prefixes.front() == kAllMetrics) return true;
  const auto after = std::upper_bound(prefixes.begin(), prefixes.end(), metric);
  return after != prefixes.begin() && metric.starts_with(*std::prev(after));
}

Subscriptions::Subscriptions(Source source) : source_(std::move(source)) {
  if (!source_) return;
  for (const auto& [name, values] : *source_) {
    // The controller may use another version of RE2. Selectors that this broker cannot parse match no client.
    Result<Selectors> selectors = Selectors::parse(join(config_list(values, metadata::kSubscriptionMatch), ","));
    if (!selectors) continue;
    all_.push_back({std::move(*selectors), interval_of(values), config_list(values, metadata::kSubscriptionMetrics)});
  }
}

Demand Subscriptions::demand_of(const Sender& sender) const {
  Demand demand{.interval_ms = interval_of({})};  // as in Kafka, the default is also the longest interval
  std::set<std::string_view> prefixes;
  for (const Subscription& subscription : all_) {
    if (!subscription.selectors.match(sender)) continue;
    demand.interval_ms = std::min(demand.interval_ms, subscription.interval_ms);
    prefixes.insert(subscription.prefixes.begin(), subscription.prefixes.end());
  }
  if (prefixes.contains(kAllMetrics)) prefixes = {kAllMetrics};
  for (const std::string_view prefix : prefixes) {
    if (!demand.covers(prefix)) demand.prefixes.emplace_back(prefix);
  }
  const std::string text = std::to_string(demand.interval_ms) + "," + join(demand.prefixes, ",");
  demand.id = static_cast<int32_t>(crc32c(as_bytes(text), crc32c(sender.instance.bytes)));
  return demand;
}

}  // namespace millrace::telemetry

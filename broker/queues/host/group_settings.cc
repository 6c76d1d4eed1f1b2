#include "broker/queues/host/group_settings.h"

#include "broker/metadata/config/group_config.h"

namespace millrace::queues {

ShareConfig share_config_of(const metadata::ClusterImage& image, std::string_view group,
                            const metadata::BrokerConfigView& broker) {
  const auto text = [&](std::string_view name) { return metadata::group_config_text(image, group, name, broker); };
  const auto number = [&](std::string_view name) { return metadata::group_config_int(image, group, name, broker); };
  ShareConfig config{
      .reads_committed = text("share.isolation.level") == "read_committed",
      .lock_duration = std::chrono::milliseconds(number("share.record.lock.duration.ms")),
      .may_renew = text("share.renew.acknowledge.enable") == "true",
      .locks_max = number("share.partition.max.record.locks"),
      .deliveries_max = number("share.delivery.count.limit"),
      .backoff_ms = number("millrace.share.backoff.ms"),
      .backoff_multiplier = metadata::group_config_double(image, group, "millrace.share.backoff.multiplier", broker),
      .backoff_max_ms = number("millrace.share.backoff.max.ms"),
      .waiting_max = number("millrace.share.max.waiting.records"),
      .dead_letter_topic = text("errors.deadletterqueue.topic.name"),
      .copies_dead_letters = text("errors.deadletterqueue.copy.record.enable") == "true",
      .scheduling = {.orders_by_key = text("millrace.share.order") == "key",
                     .delay_ms = number("millrace.share.delay.ms"),
                     .delay_header = text("millrace.share.delay.header"),
                     .delay_max_ms = number("millrace.share.delay.max.ms")}};
  constexpr std::string_view kByDuration = "by_duration:";
  const std::string reset = text("share.auto.offset.reset");
  if (reset == "earliest") config.reset = ShareConfig::Reset::earliest;
  if (reset.starts_with(kByDuration)) {
    config.reset = ShareConfig::Reset::by_duration;
    config.reset_duration_ms = metadata::parse_duration_ms(reset.substr(kByDuration.size())).value_or(INT64_MAX);
  }
  return config;
}

}  // namespace millrace::queues

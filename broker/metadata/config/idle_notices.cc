#include "broker/metadata/config/idle_notices.h"

#include "broker/metadata/config/group_config.h"
#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/config/topic_config.h"

namespace millrace::metadata {

std::vector<IdleNotices::Notice> IdleNotices::find_new(const ClusterImage& before, const ClusterImage& now) {
  std::vector<Notice> notices;
  const auto look = [&](const ConfigValues& values, const ConfigKey& key, std::string_view why) {
    if (why.empty()) return;
    const auto set = values.find(key.name);
    if (set == values.end() || set->second == key.fallback) return;
    if (named_.insert(key.name).second) notices.push_back({key.name, why});
  };
  for (const TopicChange& topic : TopicChanges::between(before, now)) {
    if (!topic.now || (topic.before && topic.before->config == topic.now->config)) continue;
    for (const TopicConfigKey& key : topic_config_table()) look(topic.now->config, key.key, key.idle);
  }
  if (now.group_configs && now.group_configs != before.group_configs) {
    const GroupConfigs none;
    const auto changed = [&](const ConfigValues*, const ConfigValues* values) {
      if (values == nullptr) return;
      for (const GroupConfigKey& key : group_config_table()) look(*values, key.key, key.idle);
    };
    GroupConfigs::compare(before.group_configs ? *before.group_configs : none, *now.group_configs, changed);
  }
  if (broker_config_differs(before, now, self_)) {
    const auto own = now.broker_config.find(self_);
    for (const ConfigKey& key : idle_config()) {
      look(now.cluster_config, key, key.doc);
      if (own != now.broker_config.end()) look(own->second, key, key.doc);
    }
  }
  return notices;
}

}  // namespace millrace::metadata

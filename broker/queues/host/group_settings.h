#pragma once

#include <string_view>

#include "broker/metadata/config/topic_config.h"
#include "broker/queues/share_config.h"

namespace millrace::queues {

ShareConfig share_config_of(const metadata::ClusterImage& image, std::string_view group,
                            const metadata::BrokerConfigView& broker);

}  // namespace millrace::queues

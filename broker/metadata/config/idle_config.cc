#include "broker/metadata/config/idle_reasons.h"
#include "broker/metadata/config/metadata_config.h"

namespace millrace::metadata {
namespace {

using enum ConfigType;
using namespace idle;

constexpr std::string_view kOwnThreads = "the broker has no such pool of threads";
constexpr std::string_view kOwnBuffers = "the broker sizes its buffers itself";

constexpr ConfigKey key(std::string_view name, ConfigType type, std::string_view fallback, std::string_view why,
                        int64_t min = INT64_MIN) {
  return {.name = name, .type = type, .fallback = fallback, .min = min, .dynamic = true, .doc = why};
}

constexpr std::array kIdle{
    key("background.threads", int32, "10", kOwnThreads, 1),
    key("follower.fetch.last.tiered.offset.enable", boolean, "false",
        "a new replica always skips the uploaded records"),
    key("group.consumer.assignor.offload.enable", boolean, "true", kNoOffload),
    key("group.coordinator.cached.buffer.max.bytes", int32, "1048588", kOwnBuffers, 524288),
    key("group.share.assignment.interval.ms", int32, "1000", kAssignsAtOnce, 0),
    key("group.share.assignor.offload.enable", boolean, "true", kNoOffload),
    key("group.streams.assignor.offload.enable", boolean, "true", kNoOffload),
    key("log.cleaner.io.buffer.load.factor", float64, "0.9", kOwnBuffers),
    key("log.cleaner.io.buffer.size", int32, "524288", kOwnBuffers, 0),
    key("log.cleaner.threads", int32, "1", kOwnThreads, 0),
    key("log.preallocate", boolean, "false", kNoPreallocation),
    key("metric.reporters", list, "", "the broker serves its metrics over HTTP"),
    key("num.io.threads", int32, "8", kOwnThreads, 1),
    key("num.recovery.threads.per.data.dir", int32, "2", kOwnThreads, 1),
    key("num.replica.fetchers", int32, "1", kOwnThreads, 1),
    key("remote.log.index.file.cache.total.size.bytes", int64, "1073741824", kOwnBuffers, 1),
    key("remote.log.manager.copier.thread.pool.size", int32, "10", kOwnThreads, 1),
    key("remote.log.manager.expiration.thread.pool.size", int32, "10", kOwnThreads, 1),
    key("remote.log.manager.follower.thread.pool.size", int32, "2", kOwnThreads, 1),
    key("remote.log.reader.threads", int32, "10", kOwnThreads, 1),
    key("replica.alter.log.dirs.io.max.bytes.per.second", int64, "9223372036854775807",
        "a broker has one data directory", 0),
    key("share.coordinator.cached.buffer.max.bytes", int32, "1048588",
        "the group coordinator stores the state of share groups", 524288),
};

}  // namespace

std::span<const ConfigKey> idle_config() { return kIdle; }

}  // namespace millrace::metadata

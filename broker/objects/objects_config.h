#pragma once

#include <array>

#include "broker/base/config_table.h"

namespace millrace::objects {

inline constexpr ConfigKey kEnable{.name = "remote.log.storage.system.enable",
                                   .type = ConfigType::boolean,
                                   .fallback = "false",
                                   .doc =
                                       "Whether the broker connects to the object store that the millrace.s3.* "
                                       "properties describe. Tiered topics need it on all brokers."};
inline constexpr ConfigKey kBucket{.name = "millrace.s3.bucket", .doc = "Name of the bucket, which must exist."};
inline constexpr ConfigKey kPrefix{.name = "millrace.s3.prefix",
                                   .doc = "Prefix of all keys that the cluster uses, such as kafka/orders."};
inline constexpr ConfigKey kEndpoint{
    .name = "millrace.s3.endpoint",
    .doc = "URL of the object store, without the bucket. If it is empty, the broker uses Amazon S3 in the region."};
inline constexpr ConfigKey kRegion{
    .name = "millrace.s3.region",
    .doc = "Region of the bucket. It is required for Amazon S3, and defaults to us-east-1 for other stores."};
inline constexpr ConfigKey kAddressing{
    .name = "millrace.s3.addressing",
    .fallback = "auto",
    .valid = "auto,path,virtual-host",
    .doc =
        "Whether requests name the bucket in the path or in the host name. With auto, they use the host name if no "
        "endpoint is set and the bucket's name allows it."};
inline constexpr ConfigKey kCaLocation{
    .name = "millrace.s3.ca.location",
    .doc =
        "PEM file with the CA certificates that the object store and the security token service are verified with. If "
        "it is empty, the broker uses the system's CAs."};
inline constexpr ConfigKey kCredentials{
    .name = "millrace.s3.credentials",
    .fallback = "environment",
    .valid = "environment,files,web-identity,pod-identity",
    .doc = "Source of the credentials for the object store. The broker never falls back to another source."};
inline constexpr ConfigKey kCredentialsLocation{
    .name = "millrace.s3.credentials.location",
    .doc =
        "For the source files: a directory with the files AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, optionally, "
        "AWS_SESSION_TOKEN."};
inline constexpr ConfigKey kStsEndpoint{
    .name = "millrace.s3.sts.endpoint",
    .doc =
        "For the source web-identity: the URL of the security token service. With Amazon S3, it defaults to the "
        "service of AWS in the region."};
inline constexpr ConfigKey kCheckIntervalMs{
    .name = "millrace.s3.check.interval.ms",
    .type = ConfigType::int32,
    .fallback = "60000",
    .min = 100,
    .max = 86'400'000,
    .doc =
        "Time in milliseconds between two checks that the broker can write, read, list and delete objects. After a "
        "failed check, the broker waits at most 10 seconds."};

inline constexpr std::array kObjectsConfig{kEnable,      kBucket,         kPrefix,
                                           kEndpoint,    kRegion,         kAddressing,
                                           kCaLocation,  kCredentials,    kCredentialsLocation,
                                           kStsEndpoint, kCheckIntervalMs};

}  // namespace millrace::objects

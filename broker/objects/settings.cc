#include "broker/objects/settings.h"

#include <algorithm>
#include <array>

#include "broker/base/strings.h"
#include "broker/objects/objects_config.h"

namespace millrace::objects {
namespace {

constexpr size_t kBucketBytesMax = 222, kPrefixBytesMax = 256, kHostLabelBytesMax = 63;

Error refuse(const ConfigKey& key, const std::string& why) {
  return {Errc::invalid_config, std::string(key.name) + " " + why};
}

Result<Url> url_of(const ConfigValues& values, const ConfigKey& key) {
  Result<Url> url = parse_url(config_string(values, key));
  if (!url) return refuse(key, url.error().context);
  return url;
}

// The partitions of AWS have domains of their own. The last one has all other regions.
struct AwsPartition {
  std::string_view region_prefix;
  std::string_view domain;
};
constexpr auto kAwsPartitions = std::to_array<AwsPartition>({
    {"cn-", ".amazonaws.com.cn"},
    {"eusc-", ".amazonaws.eu"},
    {"us-iso-", ".c2s.ic.gov"},
    {"us-isob-", ".sc2s.sgov.gov"},
    {"eu-isoe-", ".cloud.adc-e.uk"},
    {"us-isof-", ".csp.hci.ic.gov"},
    {"", ".amazonaws.com"},
});

bool is_of_aws(const Url& url) {
  return std::any_of(kAwsPartitions.begin(), kAwsPartitions.end(),
                     [&](const AwsPartition& one) { return url.host.ends_with(one.domain); });
}

Status read_names(const ConfigValues& values, Settings& settings) {
  const std::string& bucket = settings.bucket = config_string(values, kBucket);
  if (bucket.empty()) {
    return refuse(kBucket, "is missing, but " + std::string(kEnable.name) +
                               " is true. Millrace does not load Kafka's remote storage plugins");
  }
  if (bucket.find('/') != std::string::npos) {
    return refuse(kBucket, "must be only the name of the bucket, without a scheme such as s3:// and without a prefix");
  }
  if (bucket.size() < 3 || bucket.size() > kBucketBytesMax || !is_alphanumeric(bucket, "-._")) {
    return refuse(kBucket, "must have 3 to 222 letters, digits, '-', '.' and '_'");
  }
  settings.prefix = trim(config_string(values, kPrefix), "/");
  if (settings.prefix.empty()) return ok();
  if (settings.prefix.size() > kPrefixBytesMax || !is_alphanumeric(settings.prefix, "/-._")) {
    return refuse(kPrefix, "must have at most 256 letters, digits, '/', '-', '.' and '_'");
  }
  for (const std::string_view part : split(settings.prefix, '/')) {
    if (part.empty() || part == "." || part == "..") return refuse(kPrefix, "must not contain //, /./ or /../");
  }
  settings.prefix += '/';
  return ok();
}

Status read_endpoint(const ConfigValues& values, Settings& settings) {
  Url& url = settings.bucket_url;
  settings.region = config_string(values, kRegion);
  if (!is_alphanumeric(settings.region, "-_")) return refuse(kRegion, "must be a name such as eu-central-1");
  const bool has_endpoint = !config_string(values, kEndpoint).empty();
  if (has_endpoint) {
    TRY_ASSIGN(url, url_of(values, kEndpoint));
    if (url.target != "/")
      return refuse(kEndpoint, "must not have a path; the bucket and the prefix are set separately");
  } else {
    url = aws_service("s3", settings.region);
  }
  if (settings.region.empty()) {
    if (is_of_aws(url)) return refuse(kRegion, "is required for Amazon S3; for another store, set the endpoint");
    settings.region = "us-east-1";
  }

  const std::string addressing = config_string(values, kAddressing);
  const std::string& bucket = settings.bucket;
  // A wildcard certificate covers only one label, so a bucket with dots stays in the path.
  const bool is_label =
      bucket.size() <= kHostLabelBytesMax && is_alphanumeric(bucket, "-") && bucket == to_lower(bucket);
  if (addressing == "path" || (addressing == "auto" && (has_endpoint || !is_label))) {
    url.target = "/" + bucket + "/";
    return ok();
  }
  if (url.host.find(':') != std::string::npos || url.host.find_first_not_of("0123456789.") == std::string::npos) {
    return refuse(kAddressing, "is virtual-host, but the endpoint is an IP address");
  }
  // Host names ignore case, so the request would reach another bucket.
  if (bucket != to_lower(bucket)) return refuse(kAddressing, "is virtual-host, but the bucket has upper-case letters");
  url.host = bucket + "." + url.host;
  return ok();
}

Status read_credentials(const ConfigValues& values, Settings& settings) {
  const std::string source = config_string(values, kCredentials);
  settings.credentials_directory = config_string(values, kCredentialsLocation);
  if ((source == "files") == settings.credentials_directory.empty()) {
    return refuse(kCredentialsLocation, "and " + std::string(kCredentials.name) + "=files need each other");
  }
  const bool has_sts = !config_string(values, kStsEndpoint).empty();
  if (source != "web-identity") {
    if (has_sts) return refuse(kStsEndpoint, "is only for the source web-identity");
    if (source == "files") settings.credentials = CredentialsFrom::files;
    if (source == "pod-identity") settings.credentials = CredentialsFrom::pod_identity;
    return ok();
  }
  settings.credentials = CredentialsFrom::web_identity;
  if (has_sts) {
    TRY_ASSIGN(settings.sts, url_of(values, kStsEndpoint));
    return ok();
  }
  // A token that is meant for another store must not go to AWS.
  if (!is_of_aws(settings.bucket_url)) return refuse(kStsEndpoint, "is required, because the store is not Amazon S3");
  settings.sts = aws_service("sts", settings.region);
  return ok();
}

}  // namespace

Url aws_service(const std::string& service, const std::string& region) {
  const auto partition = std::find_if(kAwsPartitions.begin(), kAwsPartitions.end(),
                                      [&](const AwsPartition& one) { return region.starts_with(one.region_prefix); });
  return {.host = service + "." + region + std::string(partition->domain)};
}

Result<std::optional<Settings>> read_settings(const ConfigValues& values) {
  if (!config_bool(values, kEnable)) return std::optional<Settings>();
  Settings settings{.ca_file = config_string(values, kCaLocation),
                    .check_interval = std::chrono::milliseconds(config_int(values, kCheckIntervalMs))};
  TRY(read_names(values, settings));
  TRY(read_endpoint(values, settings));
  TRY(read_credentials(values, settings));
  return std::optional(std::move(settings));
}

}  // namespace millrace::objects

#pragma once

#include <optional>

#include "operator/connect/group.h"

// References to Secrets in a connector's configuration: ${dir:/mnt/secrets/NAME:KEY}. Pure.
namespace millrace::kafka_connect {

// Why a placeholder would not resolve. Workers would accept it, and pass it to the connector as text.
std::optional<plan::Condition> check_placeholders(const api::Config& config, const api::KafkaConnect& connect,
                                                  const Secrets& secrets);
bool uses_secret(const api::Config& config, const std::string& secret);
// Otherwise the names of its topics need no redaction, even if they contain a word such as the name of a database user.
bool may_name_topics_by_secrets(const api::Config& config);
// Workers of the local backend find their Secrets below their working directory.
api::Config with_local_placeholders(api::Config config);

}  // namespace millrace::kafka_connect

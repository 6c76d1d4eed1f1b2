#pragma once

#include <map>
#include <optional>
#include <string>

#include "operator/connect/workers/login.h"
#include "operator/connect/workers/rest_keys.h"
#include "operator/connect/workers/revisions.h"

// Which login and which Secrets a worker was started with. Pure.
namespace millrace::kafka_connect {

// It reveals nothing about the values to those who can read pods.
std::string hash_of_secret(const RestKeys& keys, const desired::SecretData& secret);

// The value of kWorkerCredentials: a hash of the login, followed by " NAME=HASH" for each listed Secret. The group must
// have its cluster.
std::string credentials_annotation(const Group& group, const WorkerLogin& login, const RestKeys& keys,
                                   const Secrets& secrets);
// The hashes of the Secrets that existed, by name.
std::map<std::string, std::string> secret_hashes_in(const std::string& annotation);
// Whether nothing has changed that a pod with the annotation `had` uses.
bool are_still_valid(const std::string& had, const std::string& present);

std::optional<plan::Condition> fault_of_listed_secrets(const api::KafkaConnect& connect);
std::optional<plan::Condition> missing_listed_secret(const api::KafkaConnect& connect, const Secrets& secrets);
// A Secret that only the last good revision needs, and that is gone or no longer listed; "" if there is none.
std::string secret_lost_for_rollback(const WorkersRecord& record, const Secrets& secrets);

}  // namespace millrace::kafka_connect

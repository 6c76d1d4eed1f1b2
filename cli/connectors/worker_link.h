#pragma once

#include <string>
#include <string_view>

#include "cli/connectors/connector_call.h"
#include "operator/connect/group.h"
#include "operator/connect/rest/client.h"
#include "operator/connect/rest/redactor.h"

namespace millrace::cli {

// A worker that answers, and what it takes to show its answers. Errors have complete messages without secrets.
struct WorkerLink {
  api::KafkaConnect connect;
  kafka_connect::Rest rest;
  kafka_connect::Secrets secrets;
  bool has_read_secrets = true;
  kafka_connect::Redactor redactor;
  std::string why_withheld;  // why workers may have secrets that `redactor` lacks; "" if they have none

  // Sends the request again while the group rebalances. Errors have the codes of Rest.
  Result<std::string> ask(const kafka_connect::RestRequest& request) const;
  // Adds the plain passwords in the configuration that the workers have for this connector.
  Status hide_passwords_of(const std::string& connector);

  std::string shown_message(std::string_view text) const;
  Error shown_error(const Error& error) const;
  // For classes, versions and properties. They come from jars, and hiding a word such as "postgres" would reveal it.
  std::string shown_name(const std::string& text) const;
};

Result<WorkerLink> link_to_worker(const ConnectorCall& call, const kube::ObjectKey& connect);

}  // namespace millrace::cli

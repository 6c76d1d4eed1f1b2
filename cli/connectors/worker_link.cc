#include "cli/connectors/worker_link.h"

#include <nlohmann/json.hpp>

#include "broker/base/url.h"
#include "cli/connectors/forwarded_rest.h"
#include "cli/objects/connect_views.h"
#include "cli/session/target.h"
#include "operator/connect/workers/blueprint.h"
#include "operator/connect/workers/credentials.h"
#include "operator/connect/workers/worker_pod.h"

namespace millrace::cli {

namespace {

Status read_listed_secrets(kube::Client& kube, WorkerLink& link) {
  for (const api::LocalRef& listed : link.connect.secrets) {
    const Result<kube::Object> secret = kube.get({"Secret", link.connect.name_space, listed.name});
    if (!secret && secret.error().code == Errc::not_found) continue;
    if (!secret) return secret.error();
    desired::SecretData& data = link.secrets[listed.name] = desired::data_of(*secret);
    if (!secret->has({"data"})) continue;
    for (const auto& one : secret->json()["data"].items())
      link.redactor.add_secret(data[one.key()]);  // also empty ones
  }
  return ok();
}

// The workers' properties have their login to Kafka.
void hide_worker_login(const desired::SecretData& own, kafka_connect::Redactor& redactor) {
  for (const auto& [name, text] : own) {
    ClientSettings properties;
    if (!name.ends_with(".worker.properties")) continue;
    if (!add_settings(name, text, properties)) redactor.add_secret(text);
    redactor.add_config({properties.begin(), properties.end()});
  }
}

// Returns why there may be other secrets. All workers count, because they forward requests to their leader.
std::string learn_worker_secrets(const ConnectorCall& call, const std::vector<kube::Object>& pods, WorkerLink& link) {
  link.redactor.add_config(link.connect.config);
  const Status read = read_listed_secrets(call.kube, link);
  link.has_read_secrets = read.has_value();
  const Result<kube::Object> own =
      read ? call.kube.get({"Secret", link.connect.name_space, kafka_connect::workers_secret_name(link.connect)})
           : read.error();
  if (!own) return "the command cannot read the workers' Secrets (" + own.error().context + ")";
  const desired::SecretData data = desired::data_of(*own);
  const kafka_connect::RestKeys keys = kafka_connect::RestKeys::from(data);
  link.redactor.add_secret(keys.key);
  hide_worker_login(data, link.redactor);
  for (const kube::Object& pod : pods) {
    const kafka_connect::Worker worker = kafka_connect::worker_in(pod, link.connect, call.proxy == nullptr);
    for (const auto& [name, hash] : worker.secret_hashes) {
      if (link.secrets.contains(name) && kafka_connect::hash_of_secret(keys, link.secrets.at(name)) == hash) continue;
      return "worker " + worker.pod + " has not restarted with the current Secrets yet";
    }
  }
  return "";
}

}  // namespace

std::string WorkerLink::shown_message(std::string_view text) const {
  return why_withheld.empty() ? redactor.line(text) : "[withheld, because " + why_withheld + "]";
}

std::string WorkerLink::shown_name(const std::string& text) const {
  constexpr size_t kNameBytesMax = 512;
  return text.empty() || (text.size() <= kNameBytesMax && is_alphanumeric(text, "._-$+")) ? text : shown_message(text);
}

Error WorkerLink::shown_error(const Error& error) const {
  const Errc code = error.code;
  const bool is_own = code == Errc::permission_denied || code == Errc::connection_refused ||
                      code == Errc::connection_closed || code == Errc::timed_out;
  return is_own ? error : Error{code, shown_message(error.context)};
}

Result<std::string> WorkerLink::ask(const kafka_connect::RestRequest& request) const {
  constexpr int kAttemptsMax = 10;
  for (int attempt = 1;; ++attempt) {
    Result<std::string> body = rest(request);
    if (body) return body;
    if (body.error().code != Errc::conflict || attempt == kAttemptsMax) return shown_error(body.error());
    http::StopSignal().wait(std::chrono::seconds(1));
  }
}

Status WorkerLink::hide_passwords_of(const std::string& connector) {
  const Result<kafka_connect::Connectors> all = kafka_connect::read_connectors(rest);
  if (!all) return shown_error(all.error());
  if (!all->contains(connector)) return Error{Errc::not_found, "the workers have no connector " + connector};
  redactor.add_config(all->at(connector).config);
  return ok();
}

Result<WorkerLink> link_to_worker(const ConnectorCall& call, const kube::ObjectKey& connect) {
  constexpr size_t kTriedWorkersMax = 3;
  if (!call.is_running) return Error{Errc::io, "the local cluster is stopped; start it with `millrace local up`"};
  TRY_ASSIGN(const kube::Object object, call.get(connect));
  const std::string advice = "; see " + suggested_command(call.line, "why connect", connect);
  Result<api::KafkaConnect> resource = api::KafkaConnect::from(object);
  if (!resource) return Error{Errc::io, connect.to_string() + " is invalid" + advice};
  WorkerLink link;
  link.connect = *std::move(resource);
  TRY_ASSIGN(const std::vector<kube::Object> pods, worker_pods(call.kube, object));
  link.why_withheld = learn_worker_secrets(call, pods, link);
  std::string problem = " has no ready worker";
  size_t tried = 0;
  for (const kube::Object& pod : pods) {
    if (!worker_trouble(pod).empty() || tried++ >= kTriedWorkersMax) continue;
    link.rest = call.proxy != nullptr
                    ? forwarded_rest(*call.proxy, pod.key())
                    : kafka_connect::rest_at(kafka_connect::worker_in(pod, link.connect, true).id, nullptr, nullptr);
    const Result<std::string> version = kafka_connect::read_version(link.rest);
    if (version) return link;
    if (version.error().code == Errc::permission_denied) return version.error();
    problem = " has no worker that answers (" + link.shown_error(version.error()).context + ")";
  }
  return Error{Errc::io, connect.to_string() + problem + advice};
}

}  // namespace millrace::cli

#include "operator/connect/run/record.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/printable.h"
#include "operator/controller/execute/events.h"
#include "operator/controller/execute/status.h"

namespace millrace::kafka_connect {
namespace {

// A character that is cut in two becomes escapes, so the text stays UTF-8.
void shorten_message(std::string& text, size_t bytes) {
  text = printable(text);
  if (text.size() > bytes) text = printable(text.substr(0, bytes)) + " ...";
}

void record_notes(kube::Client& kube, const kube::Object& object, std::vector<plan::Note> notes, Timestamp now_ms) {
  for (plan::Note& note : notes) {
    shorten_message(note.message, 1000);
    controller::write_event(kube, object, note, now_ms);
  }
}

}  // namespace

Result<kube::Object> record_status(kube::Client& kube, const kube::Object& object, kube::Json fields, plan::Plan plan,
                                   Timestamp now_ms) {
  for (plan::Condition& condition : plan.conditions) shorten_message(condition.message, 4000);
  TRY_ASSIGN(
      kube::Object written,
      controller::write_status(kube, object, controller::composed_status(object, std::move(fields), plan, now_ms)));
  record_notes(kube, object, std::move(plan.notes), now_ms);
  return written;
}

Status record_refusal(kube::Client& kube, const kube::Object& object, plan::Condition ready, Timestamp now_ms) {
  TRY(record_status(kube, object, object.json().value("status", kube::Json::object()),
                    {.conditions = {std::move(ready)}}, now_ms));
  return ok();
}

Status record_decision(kube::Client& kube, const kube::Object& connector, const Decision& decision, Timestamp now_ms) {
  kube::Object object = connector;
  if (object.has_finalizer(kConnectorFinalizer) != decision.has_finalizer) {
    TRY_ASSIGN(object, kube.update(decision.has_finalizer ? object.with_finalizer(kConnectorFinalizer)
                                                          : object.without_finalizer(kConnectorFinalizer)));
  }
  if (connector.is_deleting() && !decision.has_finalizer) {
    record_notes(kube, connector, decision.notes, now_ms);
    return ok();
  }
  const plan::Condition& ready = decision.ready;
  plan::Plan plan{.conditions = {ready}};
  plan.notes = decision.notes;
  const kube::Json* const before = connector.condition("Ready");
  if ((ready.needs_user || ready.reason.ends_with("Failed")) &&
      (before == nullptr || before->value("reason", "") != ready.reason)) {
    plan.notes.push_back({true, ready.reason, ready.message});
  }
  TRY_ASSIGN(object, record_status(kube, object, api::to_json(decision.status), std::move(plan), now_ms));
  if (!decision.change || object.resource_version() != connector.resource_version()) return ok();
  TRY_ASSIGN(object, kube.get(connector.key()));
  if (object.resource_version() == connector.resource_version()) return ok();
  return Error{Errc::conflict, "the KafkaConnector has changed"};
}

}  // namespace millrace::kafka_connect

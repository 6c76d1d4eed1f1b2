#pragma once

#include "broker/schemas/client/client.h"
#include "cli/console/kafka_pages.h"

// What the console reads from a schema registry. Errors: those of schema_client::Client, and invalid_argument.
namespace millrace::cli {

// A page of the subjects with their latest versions; see one_page(). With `deleted`, it lists the soft-deleted ones,
// and with `topic`, those that are named after the topic. If the cluster has no registry, the answer has `off`.
PageResult subjects_page(Session& session, const schema_client::Client& registry, const console::Arguments& given);
// One `version` of the subject `name`, by default the latest, with the numbers of all its versions.
PageResult subject_page(Session& session, const schema_client::Client& registry, const console::Arguments& given);
// The schema with an `id` or GUID, and its `uses`: the versions that have it, and their topics. With the `name` and
// `version` of a subject, it looks in that subject's context, and adds the versions that reference it.
PageResult schema_page(Session& session, const schema_client::Client& registry, const console::Arguments& given);

}  // namespace millrace::cli

#pragma once

#include "cli/console/server/arguments.h"
#include "cli/objects/connect_views.h"
#include "cli/session/session.h"

namespace millrace::cli {

// Returns `groups` and `connectors`. The argument `topic` selects the connectors that use it. `namespace` with `name`
// selects one connector, and with `group` one KafkaConnect, and adds their details. With logins, `hidden` counts the
// connectors that are left out because the user may not describe one of their topics.
Result<kube::Json> connectors_page(Session& session, const ConnectResources& resources, const console::Arguments& given,
                                   bool has_login);

}  // namespace millrace::cli

#pragma once

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "broker/schemas/api/call.h"

namespace millrace::schemas {

// A store with its log.
struct LoggedStore {
  Store store;
  ParsedSchemas parsed{store};
  std::vector<NewRecord> log;
  int turns = 0;  // of the last request
  int64_t steps = 0;
  bool was_of_other_context = false;

  void append(const NewRecord& record) {
    log.push_back(record);
    Update update = decode_record(record.key, record.value, 0, kNoTimestamp).value().value();
    update.owner = record.owner;
    EXPECT_TRUE(store.apply(std::move(update)));
  }
  RestResponse send(const RestRequest& request) {
    const Route route = route_of(request);
    const security::Access access;
    Progress progress;
    for (turns = 1;; ++turns) {
      Call call{route, access, store, &parsed, request.body};
      call.progress = std::move(progress);
      RestResponse response = call.response_for(route.handler(call));
      progress = std::move(call.progress);
      if (call.is_paused) continue;
      steps = Progress().steps_left - progress.steps_left;
      was_of_other_context = call.is_of_other_context;
      if (response.status != 200) return response;
      for (const NewRecord& record : call.records) append(record);
      return response;
    }
  }
  std::string listing() { return send({"GET", "/schemas", "subjectPrefix=:*:&deleted=true", ""}).body; }
};

}  // namespace millrace::schemas

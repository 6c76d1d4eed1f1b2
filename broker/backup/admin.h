#pragma once

#include "broker/backup/scheduler.h"
#include "broker/protocol/messages/manage_backups.h"

namespace millrace::backup {

// Answers ManageBackups on the controller's broker.
class Admin {
 public:
  using Request = protocol::ManageBackupsRequest;
  using Response = protocol::ManageBackupsResponse;

  Admin(const Context& context, Scheduler& scheduler) : context_(context), scheduler_(scheduler), catalog_(context) {}

  Task<Result<Response>> serve(Request request);
  void drop_abandoned();  // call it at intervals; it ends the verifications that nobody polls

 private:
  struct Verification {
    Response progress;
    TimePoint polled_at;
    tiering::TaskSet running;
  };

  Task<Result<Response>> list();
  Task<Result<Response>> describe(const Request& request);
  Task<Result<Response>> verify(const Request& request);
  Task<Done> read_everything(Selection selection, Response& progress);
  Task<Status> read_tiered(const Point& point, const PartitionId& id, Response& progress);
  Task<Result<Response>> restore_topic(const Request& request);
  Task<Result<Response>> unpin(const Request& request);

  const Context& context_;
  Scheduler& scheduler_;
  Catalog catalog_;
  std::map<Uuid, Verification> verifications_;
};

}  // namespace millrace::backup

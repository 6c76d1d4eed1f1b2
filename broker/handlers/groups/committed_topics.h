#pragma once

#include <vector>

#include "broker/groups/state/commands.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

// The topics of a commit of offsets. An offset is deleted with its topic. If that happens while the commit waits, the
// client may have meant a new topic of the same name, and must try again.
class CommittedTopics {
 public:
  CommittedTopics(const Services& services, const std::vector<coordinator::CommitItem>& items)
      : images_(services.images) {
    ids_.reserve(items.size());
    for (const coordinator::CommitItem& item : items) ids_.push_back(item.topic_id);
  }

  void refuse_deleted(coordinator::CommitReply& reply) const {
    const metadata::ImagePointer image = images_->load();
    for (size_t i = 0; i < ids_.size(); ++i) {
      if (reply.items[i] == coordinator::GroupErrc::none && image->find_topic(ids_[i]) == nullptr) {
        reply.items[i] = coordinator::GroupErrc::unknown_topic_or_partition;
      }
    }
  }

 private:
  const metadata::ImageStore* images_;
  std::vector<Uuid> ids_;  // of each item
};

}  // namespace millrace::server::handlers

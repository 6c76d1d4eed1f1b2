#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// Holds the newest committed image. load() and publish() are thread-safe. Call subscribe() only during set-up, before
// the first publish().
class ImageStore {
 public:
  using Subscriber = std::function<void(const ImagePointer& before, const ImagePointer& now)>;

  ImageStore();  // starts with an empty image

  // Never returns null. Keep one result for a whole request, because the next call may return another image.
  ImagePointer load() const;

  // `subscriber` receives every image in order, on the publishing thread. load() already returns the image, and the
  // commands that made it are answered afterwards, so the subscriber's work (such as opening logs) is done when the
  // client hears of success. It must not block for long and must not publish.
  void subscribe(Subscriber subscriber);

  // One thread at a time.
  void publish(ImagePointer now);

 private:
#if defined(__SANITIZE_THREAD__)
  // ThreadSanitizer does not see how libstdc++ 12 releases the lock inside atomic<shared_ptr>.
  std::shared_ptr<const ClusterImage> current_;
#else
  std::atomic<std::shared_ptr<const ClusterImage> > current_;
#endif
  std::vector<Subscriber> subscribers_;
};

}  // namespace millrace::metadata

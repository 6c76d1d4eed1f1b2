#include "broker/storage/disk/disk_probe.h"

#include <algorithm>
#include <array>
#include <utility>

#include "broker/storage/logger.h"

namespace millrace::storage {

DiskProbe::DiskProbe(io::FileSystem& fs, const Clock& clock, const std::string& directory)
    : fs_(fs), clock_(clock), path_(io::join_path(directory, ".millrace_probe")) {}

void DiskProbe::start(io::EventLoop& loop) {
  loop.post([this, &loop] { probe(loop); });
}

Duration DiskProbe::waiting_time() const {
  const TimePoint began = began_, now = clock_.now();
  return now - std::min(began, now);
}

// The probe ends in a task of its own, because a simulated disk delays the next task instead of the call.
void DiskProbe::probe(io::EventLoop& loop) {
  began_ = clock_.now();
  const Status written = write();
  const bool fails = !written && !is_shortage(written.error().code);
  if (fails) ++failures_;
  if (!std::exchange(has_failed_, fails) && fails)
    kLog.error("the disk fails to write", {{"error", written.error().to_string()}});
  loop.post([this, &loop] {
    began_ = TimePoint::max();
    loop.run_after(kPause, [this, &loop] { probe(loop); });
  });
}

// Overwrites the same bytes, so that the flush does not wait for the file system's journal.
Status DiskProbe::write() {
  if (file_ == nullptr) {
    TRY_ASSIGN(file_, fs_.open(path_, io::OpenMode::create));
  }
  const std::array<BytesView, 1> pieces{as_bytes(std::string_view("probe\n"))};
  TRY(file_->write_at(0, pieces));
  return file_->flush();
}

}  // namespace millrace::storage

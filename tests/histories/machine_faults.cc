// A library for LD_PRELOAD that gives one broker a wrong clock or a faulty disk. machines.py changes the file that
// MILLRACE_FAULTS names while the broker runs.

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

namespace {

struct Faults {
  std::atomic<int64_t> clock_error_seconds;
  std::atomic<int64_t> disk_hangs;
  std::atomic<int64_t> flushes_fail;
};

const Faults& faults() {
  static const Faults* const mapped = [] {
    const char* const path = std::getenv("MILLRACE_FAULTS");
    const int file = path == nullptr ? -1 : ::open(path, O_RDONLY | O_CLOEXEC);
    void* const memory = ::mmap(nullptr, sizeof(Faults), PROT_READ, MAP_SHARED, file, 0);
    if (memory == MAP_FAILED) std::abort();
    return static_cast<const Faults*>(memory);
  }();
  return *mapped;
}

template <class Function>
Function* original(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

void wait_for_disk() {
  constexpr useconds_t kPause = 10'000;
  while (faults().disk_hangs != 0) ::usleep(kPause);
}

int flush(int (*call)(int), int file) {
  wait_for_disk();
  if (faults().flushes_fail == 0) return call(file);
  errno = EIO;
  return -1;
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  static auto* const call = original<int(clockid_t, timespec*)>("clock_gettime");
  const int result = call(clock, time);
  if (clock == CLOCK_REALTIME) time->tv_sec += faults().clock_error_seconds;
  return result;
}

ssize_t pwritev(int file, const iovec* pieces, int count, off_t position) {
  static auto* const call = original<ssize_t(int, const iovec*, int, off_t)>("pwritev");
  wait_for_disk();
  return call(file, pieces, count, position);
}

int fsync(int file) { return flush(original<int(int)>("fsync"), file); }
int fdatasync(int file) { return flush(original<int(int)>("fdatasync"), file); }
}

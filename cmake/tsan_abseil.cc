// Shows Abseil's mutexes to ThreadSanitizer, which cannot see them in Debian's library. gRPC guards each TLS connection
// with one, so every use of such a connection on a second thread would be reported as a race inside OpenSSL. These
// definitions take the place of the library's, and call those.

#include <string>
#include <typeinfo>

#include <absl/synchronization/mutex.h>
#include <dlfcn.h>
#include <sanitizer/tsan_interface.h>

namespace {

using Method = void (*)(absl::Mutex*);

// `method` is the end of the mangled name. Its beginning depends on the release of Abseil.
Method in_library(const char* method) {
  std::string name = std::string("_Z") + typeid(absl::Mutex).name();
  name.pop_back();
  return reinterpret_cast<Method>(::dlsym(RTLD_NEXT, name.append(method).c_str()));
}

}  // namespace

ABSL_NO_THREAD_SAFETY_ANALYSIS void absl::Mutex::Lock() {
  static const Method kLock = in_library("4LockEv");
  kLock(this);
  __tsan_acquire(this);
}

ABSL_NO_THREAD_SAFETY_ANALYSIS void absl::Mutex::Unlock() {
  static const Method kUnlock = in_library("6UnlockEv");
  __tsan_release(this);
  kUnlock(this);
}

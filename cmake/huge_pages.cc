// A library that the build preloads into GCC. GCC maps most of its memory without malloc, so glibc's setting for huge
// pages does not reach it. The compiler's output stays the same.
#include <dlfcn.h>
#include <sys/mman.h>

extern "C" void* mmap(void* address, size_t bytes, int protection, int flags, int file, off_t offset) noexcept {
  const auto next = reinterpret_cast<decltype(&mmap)>(dlsym(RTLD_NEXT, "mmap"));
  void* const mapped = next(address, bytes, protection, flags, file, offset);
  if (mapped != MAP_FAILED && (flags & MAP_ANONYMOUS) != 0) madvise(mapped, bytes, MADV_HUGEPAGE);
  return mapped;
}

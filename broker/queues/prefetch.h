#pragma once

namespace millrace::queues {

// Starts to load memory into the processor's cache. The address need not be valid.
inline void prefetch_memory(const void* address) {
  __builtin_prefetch(address);
  asm volatile("");  // Otherwise GCC removes the calls of a function that only prefetches.
}

}  // namespace millrace::queues

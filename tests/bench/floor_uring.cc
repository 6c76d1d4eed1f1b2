// floor.cc with io_uring instead of epoll, without flushes or followers.
//
//   floor_uring DIRECTORY THREADS multishot|oneshot pwrite|ring
//   floor_uring check
//     fails with the reason if the kernel does not offer what this program needs
//
// In each turn, one io_uring_enter sends all answers and waits for requests. A receive is submitted once for each
// connection (multishot) or for each request (oneshot). A file write in the ring is linked to its answer.

#include <atomic>
#include <thread>
#include <unordered_map>
#include <vector>

#include <linux/io_uring.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include "floor.h"

#ifdef IORING_SETUP_DEFER_TASKRUN

namespace {

constexpr uint32_t kEntries = 1024;
constexpr uint16_t kBuffers = 256, kBufferBytes = 512;  // A connection needs up to two.
constexpr uint64_t kWriteOrSend = UINT64_MAX;           // Other operations are tagged with their descriptor.

void* map(size_t bytes, int file, off_t offset) {
  const int flags = MAP_POPULATE | (file < 0 ? MAP_PRIVATE | MAP_ANONYMOUS : MAP_SHARED);
  void* const memory = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, flags, file, offset);
  require(memory != MAP_FAILED, "mmap");
  return memory;
}

// The queues of one thread, and the buffers that the kernel picks for receives.
class Ring {
 public:
  Ring() {
    layout_.flags = IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN;
    ring_ = static_cast<int>(syscall(SYS_io_uring_setup, kEntries, &layout_));
    require(ring_ >= 0, "the kernel or the container forbids io_uring, or Linux is older than 6.1");
    queues_ = static_cast<char*>(map(layout_.sq_off.array + kEntries * sizeof(uint32_t), ring_, IORING_OFF_SQ_RING));
    entries_ = static_cast<io_uring_sqe*>(map(kEntries * sizeof(io_uring_sqe), ring_, IORING_OFF_SQES));
    for (uint32_t i = 0; i < kEntries; ++i) at<uint32_t>(layout_.sq_off.array)[i] = i;
    io_uring_buf_reg buffers{.ring_addr = reinterpret_cast<uint64_t>(offers_), .ring_entries = kBuffers};
    require(syscall(SYS_io_uring_register, ring_, IORING_REGISTER_PBUF_RING, &buffers, 1) == 0,
            "io_uring refuses buffers");
    for (uint16_t id = 0; id < kBuffers; ++id) offer(id);
  }

  char* buffer(uint16_t id) { return &bytes_[size_t{id} * kBufferBytes]; }

  void offer(uint16_t id) {
    io_uring_buf& slot = offers_[offered_++ % kBuffers];
    slot.addr = reinterpret_cast<uint64_t>(buffer(id));
    slot.len = kBufferBytes;
    slot.bid = id;
    std::atomic_ref(offers_[0].resv).store(offered_, std::memory_order_release);  // This field is the tail.
  }

  io_uring_sqe& add(uint8_t operation, int file, const void* bytes, size_t size, uint8_t flags) {
    require(tail_ - word(layout_.sq_off.head) < kEntries, "too many connections");
    io_uring_sqe& entry = entries_[tail_++ % kEntries];
    std::memset(&entry, 0, sizeof entry);
    entry.opcode = operation;
    entry.flags = flags;
    entry.fd = file;
    entry.addr = reinterpret_cast<uint64_t>(bytes);
    entry.len = static_cast<uint32_t>(size);
    entry.user_data = (flags & IOSQE_CQE_SKIP_SUCCESS) != 0 ? kWriteOrSend : static_cast<uint64_t>(file);
    return entry;
  }

  void turn(const auto& on_completion) {
    word(layout_.sq_off.tail).store(tail_, std::memory_order_release);
    const uint32_t added = tail_ - word(layout_.sq_off.head);
    require(
        syscall(SYS_io_uring_enter, ring_, added, 1, IORING_ENTER_GETEVENTS, nullptr, size_t{0}) >= 0 || errno == EINTR,
        "io_uring_enter");
    const uint32_t end = word(layout_.cq_off.tail);
    for (uint32_t i = word(layout_.cq_off.head); i != end; ++i) {
      on_completion(at<io_uring_cqe>(layout_.cq_off.cqes)[i & (layout_.cq_entries - 1)]);
    }
    word(layout_.cq_off.head).store(end, std::memory_order_release);
  }

 private:
  template <typename T>
  T* at(uint32_t offset) const {
    return reinterpret_cast<T*>(queues_ + offset);
  }
  std::atomic_ref<uint32_t> word(uint32_t offset) const { return std::atomic_ref(*at<uint32_t>(offset)); }

  io_uring_params layout_{};
  int ring_ = -1;
  char* queues_ = nullptr;
  io_uring_sqe* entries_ = nullptr;
  uint32_t tail_ = 0;
  io_uring_buf* offers_ = static_cast<io_uring_buf*>(map(kBuffers * sizeof(io_uring_buf), -1, 0));
  uint16_t offered_ = 0;
  std::vector<char> bytes_ = std::vector<char>(size_t{kBuffers} * kBufferBytes);
};

// `arrivals` is a pipe that carries the descriptors of new connections.
void serve(int arrivals, int file, bool is_multishot, bool writes_in_ring) {
  Ring ring;
  int arrived = -1;
  off_t end = 0;
  // A write reports no success, so its buffer is known to be free only at the connection's next event.
  std::unordered_map<int, uint16_t> held;
  const auto await_connection = [&] { ring.add(IORING_OP_READ, arrivals, &arrived, sizeof arrived, 0); };
  const auto receive = [&](int socket) {
    ring.add(IORING_OP_RECV, socket, nullptr, 0, IOSQE_BUFFER_SELECT).ioprio =
        is_multishot ? IORING_RECV_MULTISHOT : IORING_RECVSEND_POLL_FIRST;
  };
  const auto answer = [&](int socket, uint16_t id, int got) {
    const auto size = static_cast<size_t>(got);
    require_whole_frame(ring.buffer(id), size);
    if (writes_in_ring) {
      ring.add(IORING_OP_WRITE, file, ring.buffer(id), size, IOSQE_IO_LINK | IOSQE_CQE_SKIP_SUCCESS).off =
          static_cast<uint64_t>(end);
      held[socket] = id;
    } else {
      require(pwrite(file, ring.buffer(id), size, end) == got, "pwrite");
      ring.offer(id);
    }
    end += got;
    ring.add(IORING_OP_SEND, socket, kAnswer.data(), kAnswer.size(), IOSQE_CQE_SKIP_SUCCESS).msg_flags =
        MSG_NOSIGNAL | MSG_WAITALL;
  };
  const auto on_completion = [&](const io_uring_cqe& done) {
    if (done.res < 0) errno = -done.res;
    require(done.res >= 0 && done.user_data != kWriteOrSend, "an operation in the ring has failed");
    const auto from = static_cast<int>(done.user_data);
    if (const auto last = held.extract(from)) ring.offer(last.mapped());
    if (from == arrivals) {
      receive(arrived);
      await_connection();
    } else if (done.res == 0) {
      close(from);
    } else {
      answer(from, static_cast<uint16_t>(done.flags >> IORING_CQE_BUFFER_SHIFT), done.res);
      if ((done.flags & IORING_CQE_F_MORE) == 0) receive(from);
    }
  };
  await_connection();
  while (true) ring.turn(on_completion);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 2 && std::string(argv[1]) == "check") {
    const Ring ring;
    return 0;
  }
  if (argc != 5) {
    std::fprintf(stderr, "usage: floor_uring DIRECTORY THREADS multishot|oneshot pwrite|ring\n");
    return 2;
  }
  std::vector<std::array<int, 2>> pipes(std::stoul(argv[2]));
  for (auto& ends : pipes) {
    require(pipe(ends.data()) == 0, "pipe");
    std::thread(serve, ends[0], create_file(argv[1], ends[0]), std::string(argv[3]) == "multishot",
                std::string(argv[4]) == "ring")
        .detach();
  }
  const int listener = listen_and_print_port();
  for (size_t next = 0;; ++next) {
    const int socket = without_delay(accept(listener, nullptr, nullptr));
    require(write(pipes[next % pipes.size()][1], &socket, sizeof socket) > 0, "cannot pass a connection on");
  }
}

#else

int main() {
  std::fprintf(stderr, "floor: io_uring needs a build with the headers of Linux 6.1 or later\n");
  return 1;
}

#endif

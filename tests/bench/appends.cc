// Compares ways to append to segment files, without a broker. Prints the median speed and CPU time of each way.
//
//   bench_appends DIRECTORY
//
// Each round writes and then reads 1 GiB, like a producer and a consumer. The files are not flushed, as in a broker.

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <string>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

namespace {

constexpr off_t kBytes = 1 << 30;
constexpr size_t kMiB = 1 << 20, kBatchBytes = 1'000'000;  // librdkafka's batch.size
constexpr int kRounds = 5;
alignas(4096) std::array<char, 8 * kMiB> buffer;

enum class Start { empty, allocated, cached };
struct Way {
  const char* name;
  size_t write_bytes;
  Start start = Start::empty;
  int flags = 0;
};
constexpr std::array kWays{Way{"one write for each batch (the broker's way)", kBatchBytes},
                           Way{"writes of 8 MiB", 8 * kMiB},
                           Way{"space allocated in advance", kBatchBytes, Start::allocated},
                           Way{"a recycled segment that is still cached", kBatchBytes, Start::cached},
                           Way{"O_DIRECT into allocated space", kMiB, Start::allocated, O_DIRECT}};

void require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "bench_appends: %s (%s)\n", what, std::strerror(errno));
  std::exit(1);
}

struct Times {
  std::vector<double> wall, cpu;

  void measure(const auto& work) {
    const auto began = std::chrono::steady_clock::now();
    const std::clock_t cpu_before = std::clock();
    work();
    wall.push_back(std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count());
    cpu.push_back(static_cast<double>(std::clock() - cpu_before) / CLOCKS_PER_SEC);
  }
  void print() {
    std::sort(wall.begin(), wall.end());
    std::sort(cpu.begin(), cpu.end());
    std::printf(" %.0f | %.2f |", kBytes / 1e6 / wall[kRounds / 2], cpu[kRounds / 2] / (kBytes / 1e9));
  }
};

void write_all(int file, size_t bytes) {
  for (off_t at = 0; at < kBytes; at += static_cast<off_t>(bytes)) {
    require(pwrite(file, buffer.data(), bytes, at) == static_cast<ssize_t>(bytes), "a write has failed");
  }
}

void one_round(const std::string& path, const Way& way, Times& writes, Times& reads) {
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | way.flags, 0600);
  const int reader = open(path.c_str(), O_RDONLY);
  require(file >= 0 && reader >= 0 && unlink(path.c_str()) == 0, "cannot create a file");
  if (way.start == Start::allocated) require(fallocate(file, FALLOC_FL_KEEP_SIZE, 0, kBytes) == 0, "fallocate");
  if (way.start == Start::cached) write_all(file, way.write_bytes);
  require(fdatasync(file) == 0, "fdatasync");
  writes.measure([&] { write_all(file, way.write_bytes); });
  reads.measure([&] {
    while (read(reader, buffer.data(), kMiB) > 0) {
    }
  });
  close(file);
  close(reader);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fprintf(stderr, "usage: bench_appends DIRECTORY\n");
    return 2;
  }
  buffer.fill('x');
  std::array<Times, kWays.size()> writes, reads;
  for (int round = 0; round < kRounds; ++round) {
    for (size_t i = 0; i < kWays.size(); ++i)
      one_round(std::string(argv[1]) + "/appends", kWays[i], writes[i], reads[i]);
  }
  std::printf("| way | write MB/s | its CPU s a GB | read MB/s | its CPU s a GB |\n|---|---|---|---|---|\n");
  for (size_t i = 0; i < kWays.size(); ++i) {
    std::printf("| %s |", kWays[i].name);
    writes[i].print();
    reads[i].print();
    std::printf("\n");
  }
  return 0;
}

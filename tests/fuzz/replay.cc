// The main() of a fuzzer that is built without libFuzzer. It runs each file of a folder once.
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <set>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

// The custom mutator of a fuzzer refers to this function of libFuzzer. A replay mutates nothing.
extern "C" size_t LLVMFuzzerMutate(uint8_t* /*data*/, size_t /*size*/, size_t /*size_max*/) { std::abort(); }

int main(int argc, char** argv) {
  if (argc != 2 || !std::filesystem::is_directory(argv[1])) {
    std::cerr << "usage: " << argv[0] << " CORPUS_FOLDER\n";
    return 2;
  }
  const std::set<std::filesystem::path> files(std::filesystem::directory_iterator(argv[1]), {});
  for (const std::filesystem::path& path : files) {
    std::cerr << path.filename().string() << '\n';  // after a crash, the last line names the input
    std::ifstream file(path, std::ios::binary);
    if (!file) return 1;
    const std::vector<uint8_t> input(std::istreambuf_iterator<char>(file), {});
    LLVMFuzzerTestOneInput(input.data(), input.size());
  }
  std::cerr << files.size() << " inputs\n";
  return files.empty() ? 1 : 0;
}

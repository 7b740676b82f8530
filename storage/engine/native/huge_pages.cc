#include "huge_pages.h"

#include <sys/mman.h>

#include <atomic>
#include <cstdint>

namespace alopex {

char* MapHugePages(size_t bytes) {
  void* mapped = mmap(nullptr, bytes + kHugePageBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) return nullptr;
  char* const from = static_cast<char*>(mapped);
  const size_t before = -reinterpret_cast<uintptr_t>(from) & (kHugePageBytes - 1);
  char* const at = from + before;
  if (before > 0) munmap(from, before);
  munmap(at + bytes, kHugePageBytes - before);
#ifdef MADV_HUGEPAGE
  madvise(at, bytes, MADV_HUGEPAGE);
#endif
  return at;
}

}  // namespace alopex

#ifdef __linux__
// For a memtable RocksDB knows only huge pages that an administrator has set aside, and hardly any machine has those. It gets these
// in their place: the linker sends this addon's calls of mmap here (binding.gyp).
extern "C" {

void* __real_mmap(void* at, size_t bytes, int access, int flags, int descriptor, off_t offset);

void* __wrap_mmap(void* at, size_t bytes, int access, int flags, int descriptor, off_t offset) {
  // Not for the first memtable's filter and first block: a store that is hardly used touches little of them.
  static std::atomic<uint64_t> asked{0};
  if (!(flags & MAP_HUGETLB) || asked++ < 2) return __real_mmap(at, bytes, access, flags & ~MAP_HUGETLB, descriptor, offset);
  char* const mapped = alopex::MapHugePages(bytes);
  return mapped ? mapped : MAP_FAILED;
}

void* __wrap_mmap64(void* at, size_t bytes, int access, int flags, int descriptor, off_t offset)
    __attribute__((alias("__wrap_mmap")));
}
#endif

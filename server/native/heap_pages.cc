// V8's heap in huge pages. V8 takes its heap in pages of 256 KiB, each at a random address, so none can lie in a huge page and each
// has page tables of its own. A statement touches hundreds of them; in a virtual machine the translation of an address that is not
// cached costs five times as much as the memory behind it. Here they lie side by side, eight to a huge page:
//
//     arena   | chunk: ■ ■ ■ □ ■ ■ ■ ■ | chunk: ■ □ □ □ □ □ □ □ | given back | never used …
//
// A page that V8 does not use keeps its memory, so that its chunk stays whole, until the chunk has no page in use or there are too
// many such pages. Chunks become huge once the server has work, or the heap has grown: an idle one touches less than they hold.
//
// V8 asks through an interface, PageAllocator, that only who starts it can choose; so five entries of the table of V8's own
// implementation are exchanged. They are found by names that hold their signatures: where one is missing, nothing is changed. Whatever
// is no ordinary page of the heap goes to V8's own functions.
#include "heap_pages.h"

#ifdef __linux__
#include <dlfcn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <mutex>
#include <set>
#include <vector>

namespace {

constexpr size_t kSystemPageBytes = 4096, kPageBytes = size_t{256} << 10, kChunkBytes = size_t{2} << 20;
constexpr size_t kPagesOfChunk = kChunkBytes / kPageBytes;
constexpr size_t kArenaBytes = size_t{4} << 30;  // addresses only; a larger heap goes on in V8's own way
constexpr size_t kIdlePagesMax = 64;
constexpr size_t kSmallHeapBytes = size_t{48} << 20;
constexpr int kCollapse = 25;  // MADV_COLLAPSE, since Linux 6.1; before, the kernel does it in its own time

class Arena {
 public:
  explicit Arena(char* start) : start_(start) {}

  bool Holds(const void* at) const { return at >= start_ && at < start_ + kArenaBytes; }

  // A page of zeros. nullptr: there is none.
  void* Take() {
    std::lock_guard<std::mutex> lock(mutex_);
    if (free_.empty() && !Grow()) return nullptr;
    const size_t page = *free_.begin();
    if (!Use(page)) return nullptr;
    free_.erase(free_.begin());
    return start_ + page * kPageBytes;
  }

  void Give(void* at) {
    std::lock_guard<std::mutex> lock(mutex_);
    Leave(PageAt(at));
    free_.insert(PageAt(at));
  }

  // V8 keeps pages for later, and says when it uses them.
  bool SetUsed(void* at, bool is_used) {
    std::lock_guard<std::mutex> lock(mutex_);
    if (is_used) return Use(PageAt(at));
    Leave(PageAt(at));
    return true;
  }

  void BecomeHuge() {
    std::lock_guard<std::mutex> lock(mutex_);
    BecomeHugeNow();
  }

 private:
  enum class State : uint8_t { kZeros, kUsed, kIdle };

  size_t PageAt(void* at) const { return static_cast<size_t>(static_cast<char*>(at) - start_) / kPageBytes; }

  size_t Count(size_t chunk, State state) const {
    const auto first = states_.begin() + chunk * kPagesOfChunk;
    return std::count(first, first + kPagesOfChunk, state);
  }

  // Copies what there is, once: 48 MiB at most.
  void BecomeHugeNow() {
    if (is_huge_) return;
    is_huge_ = true;
    madvise(start_, kArenaBytes, MADV_HUGEPAGE);
    for (size_t chunk = 0; chunk < is_split_.size(); chunk++) {
      is_split_[chunk] = false;
      if (Count(chunk, State::kUsed) > 0) madvise(start_ + chunk * kChunkBytes, kChunkBytes, kCollapse);
    }
  }

  bool Grow() {
    const size_t first = states_.size();
    if (first * kPageBytes == kSmallHeapBytes) BecomeHugeNow();
    if (first * kPageBytes == kArenaBytes) return false;
    if (mprotect(start_ + first * kPageBytes, kChunkBytes, PROT_READ | PROT_WRITE) != 0) return false;
    states_.resize(first + kPagesOfChunk, State::kZeros);
    is_split_.push_back(false);
    for (size_t page = first; page < states_.size(); page++) free_.insert(page);
    return true;
  }

  bool Use(size_t page) {
    char* const at = start_ + page * kPageBytes;
    // V8 may have protected it.
    if (mprotect(at, kPageBytes, PROT_READ | PROT_WRITE) != 0) return false;
    if (states_[page] == State::kIdle) {
      memset(at, 0, kPageBytes);
      idle_--;
    }
    states_[page] = State::kUsed;
    const size_t chunk = page / kPagesOfChunk;
    if (Count(chunk, State::kUsed) == kPagesOfChunk) SetSplit(chunk, false);
    return true;
  }

  void Leave(size_t page) {
    if (states_[page] != State::kUsed) return;
    states_[page] = State::kIdle;
    idle_++;
    const size_t chunk = page / kPagesOfChunk;
    if (Count(chunk, State::kUsed) == 0) {
      GiveBack(chunk * kPagesOfChunk, kPagesOfChunk);
      SetSplit(chunk, false);
    } else if (idle_ > kIdlePagesMax || is_split_[chunk]) {
      SetSplit(chunk, true);
      GiveBack(page, 1);
    }
  }

  // Locked memory stays, and so do its contents.
  void GiveBack(size_t first, size_t pages) {
    if (madvise(start_ + first * kPageBytes, pages * kPageBytes, MADV_DONTNEED) != 0) return;
    for (size_t page = first; page < first + pages; page++) {
      if (states_[page] == State::kIdle) idle_--;
      states_[page] = State::kZeros;
    }
  }

  // The kernel would fill the gaps of a chunk that is to be huge.
  void SetSplit(size_t chunk, bool is_split) {
    if (is_split_[chunk] == is_split) return;
    is_split_[chunk] = is_split;
    madvise(start_ + chunk * kChunkBytes, kChunkBytes, is_split ? MADV_NOHUGEPAGE : MADV_HUGEPAGE);
  }

  char* const start_;
  std::mutex mutex_;
  std::vector<State> states_;
  std::vector<bool> is_split_;
  std::set<size_t> free_;  // the lowest go first, so that the last chunks empty
  size_t idle_ = 0;
  bool is_huge_ = false;
};

// Never freed: V8 gives pages back until the process has ended.
Arena* arena = nullptr;
std::atomic<bool> is_avoided{false};

// Of v8::PageAllocator::Permission.
constexpr int kNoAccess = 0, kReadWrite = 2;

void* (*v8_allocate)(void*, void*, size_t, size_t, int);
bool (*v8_free)(void*, void*, size_t);
bool (*v8_shrink)(void*, void*, size_t, size_t);
bool (*v8_protect)(void*, void*, size_t, int);
bool (*v8_discard)(void*, void*, size_t);

bool IsOrdinary(size_t bytes, int access) { return bytes == kPageBytes && (access == kNoAccess || access == kReadWrite); }

void* Allocate(void* self, void* hint, size_t bytes, size_t alignment, int access) {
  void* const page = alignment == kPageBytes && IsOrdinary(bytes, access) && !is_avoided ? arena->Take() : nullptr;
  return page ? page : v8_allocate(self, hint, bytes, alignment, access);
}

bool Free(void* self, void* at, size_t bytes) {
  if (!arena->Holds(at)) return v8_free(self, at, bytes);
  arena->Give(at);
  return true;
}

bool Shrink(void* self, void* at, size_t bytes, size_t bytes_left) {
  return arena->Holds(at) || v8_shrink(self, at, bytes, bytes_left);
}

bool Protect(void* self, void* at, size_t bytes, int access) {
  if (!arena->Holds(at) || !IsOrdinary(bytes, access)) return v8_protect(self, at, bytes, access);
  return arena->SetUsed(at, access == kReadWrite);
}

// Only advice: that a part of a page is not needed for now.
bool Discard(void* self, void* at, size_t bytes) { return arena->Holds(at) || v8_discard(self, at, bytes); }

bool Says(const char* path, const char* words) {
  FILE* const file = fopen(path, "re");
  if (!file) return false;
  char line[128];
  const bool is_said = fgets(line, sizeof line, file) && strstr(line, words);
  fclose(file);
  return is_said;
}

bool IsLimited(int resource) {
  rlimit limit;
  return getrlimit(resource, &limit) != 0 || limit.rlim_cur != RLIM_INFINITY;
}

// nullptr: there are no huge pages, or addresses count against a limit: the arena keeps those that it has used.
char* Reserve() {
  if (Says("/sys/kernel/mm/transparent_hugepage/enabled", "[never]") || prctl(PR_GET_THP_DISABLE, 0, 0, 0, 0) == 1) return nullptr;
  if (IsLimited(RLIMIT_AS) || IsLimited(RLIMIT_DATA) || Says("/proc/sys/vm/overcommit_memory", "2")) return nullptr;
  const size_t bytes = kArenaBytes + kChunkBytes;
  void* const mapped = mmap(nullptr, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (mapped == MAP_FAILED) return nullptr;
  // A child process needs no heap before it becomes another program, and its start would split the huge pages.
  if (madvise(mapped, bytes, MADV_NOHUGEPAGE) == 0 && madvise(mapped, bytes, MADV_DONTFORK) == 0)
    return reinterpret_cast<char*>((reinterpret_cast<uintptr_t>(mapped) + kChunkBytes - 1) & ~(kChunkBytes - 1));
  munmap(mapped, bytes);
  return nullptr;
}

// PROT_NONE also where it is not known.
int AccessTo(const void* at) {
  FILE* const maps = fopen("/proc/self/maps", "re");
  if (!maps) return PROT_NONE;
  const auto address = reinterpret_cast<uintptr_t>(at);
  int access = PROT_NONE;
  char letters[5];
  for (uintptr_t from, to; fscanf(maps, "%lx-%lx %4s%*[^\n]", &from, &to, letters) == 3 && from <= address;) {
    if (address >= to) continue;
    access = (letters[0] == 'r' ? PROT_READ : 0) | (letters[1] == 'w' ? PROT_WRITE : 0) | (letters[2] == 'x' ? PROT_EXEC : 0);
  }
  fclose(maps);
  return access;
}

struct Exchange {
  const char* name;
  void** original;
  void* replacement;
  void** entry;
};

template <typename Function>
Exchange Of(const char* name, Function* original, Function replacement) {
  return {name, reinterpret_cast<void**>(original), reinterpret_cast<void*>(replacement), nullptr};
}

bool Install() {
  // Other threads call them meanwhile: pages are given out last.
  Exchange exchanges[] = {
      Of("_ZN2v84base13PageAllocator9FreePagesEPvm", &v8_free, Free),
      Of("_ZN2v84base13PageAllocator12ReleasePagesEPvmm", &v8_shrink, Shrink),
      Of("_ZN2v84base13PageAllocator14SetPermissionsEPvmNS_13PageAllocator10PermissionE", &v8_protect, Protect),
      Of("_ZN2v84base13PageAllocator18DiscardSystemPagesEPvm", &v8_discard, Discard),
      Of("_ZN2v84base13PageAllocator13AllocatePagesEPvmmNS_13PageAllocator10PermissionE", &v8_allocate, Allocate),
  };
  constexpr size_t kEntriesMax = 20;
  auto** const table = static_cast<void**>(dlsym(RTLD_DEFAULT, "_ZTVN2v84base13PageAllocatorE"));
  if (!table || sysconf(_SC_PAGESIZE) != kSystemPageBytes) return false;
  for (Exchange& exchange : exchanges) {
    *exchange.original = dlsym(RTLD_DEFAULT, exchange.name);
    exchange.entry = std::find(table, table + kEntriesMax, *exchange.original);
    if (!*exchange.original || exchange.entry == table + kEntriesMax) return false;
  }
  char* const start = Reserve();
  if (!start) return false;
  arena = new Arena(start);
  for (const Exchange& exchange : exchanges) {
    // The table is among the program's constants.
    void* const page = reinterpret_cast<void*>(reinterpret_cast<uintptr_t>(exchange.entry) & ~(kSystemPageBytes - 1));
    const int access = AccessTo(page);
    if (access == PROT_NONE || mprotect(page, kSystemPageBytes, access | PROT_WRITE) != 0) return false;
    __atomic_store_n(exchange.entry, exchange.replacement, __ATOMIC_RELEASE);
    mprotect(page, kSystemPageBytes, access);
  }
  return true;
}

}  // namespace

bool UseHugePagesForHeap() {
  static const bool is_installed = Install();
  return is_installed;
}

void NoteBusyHeap() {
  if (arena && !is_avoided) arena->BecomeHuge();
}

void AvoidHugePages() {
  is_avoided = true;
  prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
}

#else

bool UseHugePagesForHeap() { return false; }
void NoteBusyHeap() {}
void AvoidHugePages() {}

#endif

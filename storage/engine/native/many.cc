#include "many.h"

#include <atomic>
#include <string>
#include <system_error>
#include <vector>

#include "ahead.h"
#include "counted_cache.h"
#include "scattered.h"

namespace alopex {

namespace {

constexpr uint32_t kPieceKeys = 16;
constexpr uint32_t kSharedKeysMin = 192;             // fewer are not worth a thread
constexpr size_t kHelperBytesMax = size_t{4} << 20;  // of rows that a helper keeps; the caller reads the rest

Slice NextKey(const char** p) {
  uint32_t length;
  memcpy(&length, *p, 4);
  const Slice key(*p + 4, length);
  *p += 4 + length;
  return key;
}

// Hands `add` the parts of each row that exists, as a page has them, and counts the rows.
template <typename Add>
Status ReadKeys(PointReader* points, const char* keys, uint32_t count, uint64_t at, uint32_t* rows, Add add) {
  const Scattered scattered(count > 1 && !points->is_walking());
  for (; count > 0; count--) {
    const Slice key = NextKey(&keys);
    Version version;
    const Status status = points->Read(key, at, &version);
    if (!status.ok()) return status;
    if (!version.found || version.value.empty()) continue;
    const uint32_t sizes[] = {static_cast<uint32_t>(key.size()), static_cast<uint32_t>(version.value.size())};
    char header[kRowHeaderBytes];
    memcpy(header, sizes, 8);
    memcpy(header + 8, &version.timestamp, 8);
    add(Slice(header, sizeof header));
    add(key);
    add(version.value);
    ++*rows;
  }
  return Status::OK();
}

// Whether these are enough keys for a walk (cursor.h), each below the one before it.
bool Descend(const char* keys, uint32_t count) {
  if (count < kPieceKeys) return false;
  for (Slice before = NextKey(&keys); --count > 0;) {
    const Slice key = NextKey(&keys);
    if (key.compare(before) >= 0) return false;
    before = key;
  }
  return true;
}

// The same as ReadKeys, but from the last key to the first: a walk goes only upwards.
template <typename Add>
Status ReadBackwards(PointReader* points, const char* keys, uint32_t count, uint64_t at, uint32_t* rows, Add add) {
  std::vector<const char*> starts(count);
  for (const char*& start : starts) {
    start = keys;
    NextKey(&keys);
  }
  std::string read;
  std::vector<size_t> ends{0};
  size_t left = count;
  for (; left > 0 && read.size() < kHelperBytesMax; left--) {
    const Status status = ReadKeys(points, starts[left - 1], 1, at, rows,
                                   [&read](const Slice& part) { read.append(part.data(), part.size()); });
    if (!status.ok()) return status;
    ends.push_back(read.size());
  }
  const Status status = ReadKeys(points, starts[0], left, at, rows, add);
  for (size_t i = ends.size() - 1; i > 0; i--) add(Slice(read.data() + ends[i - 1], ends[i] - ends[i - 1]));
  return status;
}

}  // namespace

struct ManyReader::Work {
  struct Piece {
    const char* keys = nullptr;
    uint32_t count = 0;
    // The helper's until it is done.
    std::string rows;
    uint32_t found = 0;
    BlockCounts blocks;
    std::atomic<bool> done{false};
  };

  Work(const Slice& packed, uint32_t count, uint64_t time) : pieces((count + kPieceKeys - 1) / kPieceKeys), at(time) {
    const char* end = packed.data();
    for (uint32_t i = 0; i < count; i++) NextKey(&end);
    keys.assign(packed.data(), end);
    const char* p = keys.data();
    for (uint32_t i = 0; i < count; i++) {
      Piece& piece = pieces[i / kPieceKeys];
      if (piece.count++ == 0) piece.keys = p;
      NextKey(&p);
    }
  }

  // It gives up at an error: the caller meets that itself.
  void Help(PointReader* points) {
    size_t bytes = 0;
    for (size_t i = pieces.size(); i-- > taken.load(std::memory_order_relaxed);) {
      Piece& piece = pieces[i];
      const BlockCounts before = ThreadBlocks();
      const Status status = ReadKeys(points, piece.keys, piece.count, at, &piece.found, [&](const Slice& part) {
        if ((bytes += part.size()) <= kHelperBytesMax) piece.rows.append(part.data(), part.size());
      });
      if (!status.ok() || bytes > kHelperBytesMax) return;
      piece.blocks = {ThreadBlocks().found - before.found, ThreadBlocks().read - before.read};
      piece.done.store(true, std::memory_order_release);
    }
  }

  std::string keys;  // a copy: the helper may outlast the call
  std::vector<Piece> pieces;
  const uint64_t at;
  std::atomic<size_t> taken{0};  // by the caller
};

ManyReader::~ManyReader() {
  if (helper_.joinable()) helper_.join();
}

Status ManyReader::Read(const Slice& keys, uint32_t count, uint64_t at, PageOut* page) {
  const auto add = [page](const Slice& part) {
    if (page->bytes + part.size() <= page->capacity) memcpy(page->data + page->bytes, part.data(), part.size());
    page->bytes += part.size();
  };
  if (Descend(keys.data(), count)) return ReadBackwards(points_, keys.data(), count, at, &page->count, add);
  const std::shared_ptr<Work> work = Share(keys, count, at);
  if (!work) return ReadKeys(points_, keys.data(), count, at, &page->count, add);
  Status status;
  for (const Work::Piece& piece : work->pieces) {
    work->taken.fetch_add(1, std::memory_order_relaxed);
    if (!status.ok()) continue;
    if (piece.done.load(std::memory_order_acquire)) {
      add(piece.rows);
      page->count += piece.found;
      ThreadBlocks() += piece.blocks;
    } else {
      status = ReadKeys(points_, piece.keys, piece.count, at, &page->count, add);
    }
  }
  return status;
}

std::shared_ptr<ManyReader::Work> ManyReader::Share(const Slice& keys, uint32_t count, uint64_t at) {
  if (count < kSharedKeysMin || points_->is_walking() || !helped_.expired() || !TakeHelper()) return nullptr;
  if (helper_.joinable()) helper_.join();  // it has let go of its work, and is at its end
  auto work = std::make_shared<Work>(keys, count, at);
  try {
    helper_ = std::thread([this, work]() mutable {
      {
        PointReader points(store_);
        work->Help(&points);
      }
      ReturnHelper();
      work.reset();
    });
  } catch (const std::system_error&) {  // no more threads
    ReturnHelper();
    return nullptr;
  }
  helped_ = work;
  return work;
}

}  // namespace alopex

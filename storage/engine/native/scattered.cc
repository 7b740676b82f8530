#include "scattered.h"

#include <cstdint>

#include "table/block_based/block.h"

namespace alopex {

namespace {

constexpr size_t kLineBytes = 64;
constexpr size_t kBlockBytesMax = size_t{10} << 10;  // a larger block ends with a large row
constexpr int kRecentBits = 10;                      // so many blocks are about what a core's caches hold

// Blocks that were fetched a moment ago, as those of a small table are, are still near.
bool IsRecent(const void* block) {
  static thread_local uint16_t recent[1 << kRecentBits];
  const uint64_t hash = reinterpret_cast<uintptr_t>(block) * 0x9e3779b97f4a7c15;
  uint16_t& place = recent[hash >> (64 - kRecentBits)];
  const auto mark = static_cast<uint16_t>(hash >> 32);
  const bool is_recent = place == mark;
  place = mark;
  return is_recent;
}

}  // namespace

// The cache holds data blocks only: indexes and filters stay with their files.
void Scattered::Fetch(const void* block) {
  const auto* rows = static_cast<const rocksdb::Block*>(block);
  const size_t size = rows->size();
  if (size == 0 || size > kBlockBytesMax || IsRecent(block)) return;
  __builtin_prefetch(rows->data() + size - 1);  // where a search begins
  for (size_t at = 0; at < size; at += kLineBytes) __builtin_prefetch(rows->data() + at);
}

}  // namespace alopex

// The block cache, which counts for each thread what it asks for: EXPLAIN (ANALYZE, BUFFERS) shows blocks found and read.
#pragma once
#include <rocksdb/cache.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "scattered.h"

namespace alopex {

struct BlockCounts {
  uint64_t found = 0, read = 0;
  void operator+=(const BlockCounts& other) {
    found += other.found;
    read += other.read;
  }
};

// Since this thread began.
inline BlockCounts& ThreadBlocks() {
  static thread_local BlockCounts counts;
  return counts;
}

// While there is one, every other block that this thread reads leaves the cache as soon as it has been used. A scan of a little more
// than the cache holds would else drive out each block just before it needs it.
class Passing {
 public:
  explicit Passing(bool is_passing) { is_passing_ = is_passing; }
  ~Passing() { is_passing_ = false; }
  static bool Passes() { return is_passing_ && (has_passed_ = !has_passed_); }

 private:
  static inline thread_local bool is_passing_ = false, has_passed_ = false;
};

class CountedCache final : public rocksdb::Cache {
 public:
  CountedCache(std::shared_ptr<rocksdb::Cache> blocks, std::shared_ptr<rocksdb::MemoryAllocator> memory)
      : Cache(std::move(memory)), blocks_(std::move(blocks)) {}

  Handle* Lookup(const rocksdb::Slice& key, rocksdb::Statistics* statistics) override {
    Handle* const found = blocks_->Lookup(key, statistics);
    (found ? ThreadBlocks().found : ThreadBlocks().read)++;
    if (found) Scattered::Found(blocks_.get(), found);
    return found;
  }

  const char* Name() const override { return blocks_->Name(); }
  rocksdb::Status Insert(const rocksdb::Slice& key, void* value, size_t charge,
                         void (*deleter)(const rocksdb::Slice& key, void* value), Handle** handle,
                         Priority priority) override {
    const rocksdb::Status status = blocks_->Insert(key, value, charge, deleter, handle, priority);
    if (Passing::Passes()) blocks_->Erase(key);
    return status;
  }
  bool Ref(Handle* handle) override { return blocks_->Ref(handle); }
  bool Release(Handle* handle, bool force_erase) override { return blocks_->Release(handle, force_erase); }
  void* Value(Handle* handle) override { return blocks_->Value(handle); }
  void Erase(const rocksdb::Slice& key) override { blocks_->Erase(key); }
  uint64_t NewId() override { return blocks_->NewId(); }
  void SetCapacity(size_t capacity) override { blocks_->SetCapacity(capacity); }
  void SetStrictCapacityLimit(bool strict) override { blocks_->SetStrictCapacityLimit(strict); }
  bool HasStrictCapacityLimit() const override { return blocks_->HasStrictCapacityLimit(); }
  size_t GetCapacity() const override { return blocks_->GetCapacity(); }
  size_t GetUsage() const override { return blocks_->GetUsage(); }
  size_t GetUsage(Handle* handle) const override { return blocks_->GetUsage(handle); }
  size_t GetPinnedUsage() const override { return blocks_->GetPinnedUsage(); }
  size_t GetCharge(Handle* handle) const override { return blocks_->GetCharge(handle); }
  void DisownData() override { blocks_->DisownData(); }
  void ApplyToAllCacheEntries(void (*callback)(void*, size_t), bool thread_safe) override {
    blocks_->ApplyToAllCacheEntries(callback, thread_safe);
  }
  void EraseUnRefEntries() override { blocks_->EraseUnRefEntries(); }
  std::string GetPrintableOptions() const override { return blocks_->GetPrintableOptions(); }

 private:
  const std::shared_ptr<rocksdb::Cache> blocks_;
};

}  // namespace alopex

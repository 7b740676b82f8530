// Rows that lie far apart are each in a block that the processor has not seen for long, and a search in a block is a chain of a dozen
// reads that each wait for memory. Asking for the whole block at once takes as long as three of them.
#pragma once
#include <rocksdb/cache.h>

namespace alopex {

// While there is one, each block that this thread finds in the cache is fetched whole.
class Scattered {
 public:
  explicit Scattered(bool is_scattered) { is_scattered_ = is_scattered; }
  ~Scattered() { is_scattered_ = false; }
  static void Found(rocksdb::Cache* cache, rocksdb::Cache::Handle* block) {
    if (is_scattered_) Fetch(cache->Value(block));
  }

 private:
  static void Fetch(const void* block);
  static inline thread_local bool is_scattered_ = false;
};

}  // namespace alopex

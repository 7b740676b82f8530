// Spans of stored keys that are known to hold nothing but purged versions. RocksDB steps over each of those until a compaction has
// brought it to the last level, so the head of a queue, or a row that keeps changing, would take longer with every commit.
//
//     a reader     stops after 32 purged entries ─ a gap is known here: seeks its end ─ none: goes on, and tells how far that was
//     the writer   cuts a gap where it is about to put a key
//
// Gaps are of one set of memtables and files, and begin anew with the next: loads and rewritten files need no word to them.
#pragma once
#include <rocksdb/db.h>

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "keys.h"

namespace alopex {

class Store;

enum class Way { kForward, kBackward };

class Gaps {
 public:
  // What an iterator sees: RocksDB's number for the set of memtables and files, and the writes up to a sequence number at least.
  struct View {
    uint64_t files, sequence;
  };

  // Around each write, one at a time.
  void BeginWrite(const rocksdb::WriteBatch& batch);
  void EndWrite();

  // Moves a stored key that lies in a gap to the gap's end, or to its beginning.
  bool Pass(const View& view, Way way, std::string* key);
  // The view has nothing in [from, to). False: the store has changed since, so that says nothing.
  bool Learn(const Store& store, const View& view, std::string from, std::string to);

 private:
  struct Gap {
    std::string to;
    uint64_t since;  // an earlier view may see what was purged
  };
  struct Order {
    using is_transparent = void;
    bool operator()(const Slice& a, const Slice& b) const { return CompareStored(a, b) < 0; }
  };
  using Index = std::map<std::string, Gap, Order>;  // by where they begin; none overlap
  class Cutter;

  Index::iterator Around(const Slice& key);
  void Cut(const Slice& key);
  void Add(std::string from, Gap gap);

  std::mutex mutex_;
  Index gaps_;
  uint64_t files_ = 0;
  bool is_writing_ = false;
};

// Where it is wanted, an iterator that has stepped over many purged entries ends early, behind the last of a user key's.
struct Rest {
  bool is_wanted = false;
  uint32_t stops = 0;
  std::string behind;  // that key, once it has ended so
};

// An iterator over versioned keys that leaps over gaps. It needs a bound in each direction that it goes. `rest` outlives it.
std::unique_ptr<rocksdb::Iterator> NewLeapingIterator(Store* store, rocksdb::ReadOptions options, Rest* rest = nullptr);

}  // namespace alopex

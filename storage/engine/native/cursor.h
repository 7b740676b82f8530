// Reads that resolve versions: a reader at time t sees of each user key the newest version at or before t.
//
// RocksDB's iterators are kept and used again: making one costs more than a seek. Before each use an iterator is
// brought up to date: by its sequence number (cheap while no memtable was flushed), or made anew when something
// happened that the sequence number does not show (Store::epoch).
#pragma once
#include <rocksdb/iterator.h>

#include <chrono>
#include <memory>
#include <string>

#include "keys.h"
#include "store.h"

namespace alopex {

// A kept iterator with bounds that may change between seeks.
class FreshIterator {
 public:
  enum class Kind { kPoint, kSpan, kWalk };
  FreshIterator(std::shared_ptr<Store> store, uint32_t family, Kind kind, bool fills_cache = true)
      : store_(std::move(store)), family_(family), kind_(kind), fills_cache_(fills_cache) {}
  // The iterator, up to date, with stored-key bounds [from, to) (span iterators only).
  rocksdb::Iterator* Use(const Slice& from, const Slice& to);
  rocksdb::Iterator* Use() { return Use(Slice(), Slice()); }
  // A point iterator, which ends behind the versions of `user`. Without an end, each level whose filter has ruled the key out
  // would go on to its next file and read that one's first block.
  rocksdb::Iterator* UseFor(const Slice& user);
  // The iterator where it stands; null when something has been written since its last use.
  rocksdb::Iterator* IfUnchanged() const;
  // Other bounds for the next seek of the iterator as it is (span iterators only).
  void SetBounds(const Slice& from, const Slice& to);
  uint64_t epoch() const { return epoch_; }
  Rest* rest() { return &rest_; }
  // After an error: the next use begins with a new iterator.
  void Drop() { iterator_.reset(); }
  // Lets go of memtables and files that are otherwise dead, if there are newer ones.
  void DropIfStale(uint64_t super_version);

 private:
  std::shared_ptr<Store> store_;
  uint32_t family_;
  Kind kind_;
  bool fills_cache_;
  std::string from_, to_;
  Slice from_slice_, to_slice_;
  Rest rest_;
  std::unique_ptr<rocksdb::Iterator> iterator_;
  uint64_t sequence_ = 0, epoch_ = 0, super_version_ = 0;
};

// The stored key where the iterator stands; empty at its end. Each question to it passes several virtual calls.
inline Slice KeyAt(const rocksdb::Iterator* it) { return it->Valid() ? it->key() : Slice(); }
inline bool IsVersionOf(const Slice& stored, const Slice& user) { return !stored.empty() && IsSameKey(UserKey(stored), user); }

uint64_t SuperVersion(const Store& store, uint32_t family);

// One page of rows in the caller's memory: u32 key length, u32 value length, u64 timestamp, key, value.
struct PageOut {
  char* data;
  size_t capacity;
  size_t bytes = 0;
  uint32_t count = 0;
  size_t needed = 0;  // > 0: not even the first row fits; make room for so many bytes and ask again
};
// Versions of one key stepped over one by one before the iterator seeks past them.
constexpr int kStepsBeforeSeek = 6;
constexpr size_t kRowHeaderBytes = 16;
constexpr size_t kPageBytes = size_t{256} << 10;  // a page ends after the row that crosses this

struct Version {
  bool found = false;
  uint64_t timestamp = 0;
  Slice value;  // valid until the reader's next call
};

// Keys that are asked for in ascending order often lie side by side: a loop over ids, an index in the order of its table. A step
// to the next one costs a fifth of a seek, so after a few such keys a second iterator walks along. Each time they turn out to lie
// far apart, twice as many have to ascend before it tries again.
class PointReader {
 public:
  explicit PointReader(std::shared_ptr<Store> store)
      : iterator_(store, kData, FreshIterator::Kind::kPoint), walker_(store, kData, FreshIterator::Kind::kWalk) {}
  // Newest version of `user` at or before `at`, deletion marks included.
  Status Read(const Slice& user, uint64_t at, Version* version);
  // The last keys lay side by side.
  bool is_walking() const { return walked_ == kGoodWalk; }
  void DropIfStale(uint64_t super_version) {
    iterator_.DropIfStale(super_version);
    walker_.DropIfStale(super_version);
  }

 private:
  static constexpr uint32_t kAscentMin = 6, kAscentMax = 1024;
  static constexpr uint32_t kGoodWalk = 4;  // so many keys pay for the seek that a walk begins with

  // The walker at the first stored key from `seek_` on; null: it has to be sought.
  rocksdb::Iterator* Walk();
  rocksdb::Iterator* GiveUpWalk();

  FreshIterator iterator_, walker_;
  std::string seek_, before_;  // stored keys: what is looked for, and what was before
  uint32_t ascent_ = 0;        // keys in a row that have not descended
  uint32_t ascent_wanted_ = kAscentMin;
  uint32_t walked_ = 0;        // keys in a row that the walker has answered; if any, it stands at the first from `before_` on
};

struct SpanOptions {
  Slice from, to;     // user keys; whole keys in an unversioned family
  uint64_t at = 0;
  bool reverse = false;
  bool tombstones = false;   // return deletion marks too
  bool all_versions = false; // every version at or before `at`
  bool count_only = false;   // pages without rows: only their number (forward only)
  bool is_narrow = false;    // rows without keys, of `value_bytes` each (forward only; narrow.h)
  bool rests = false;        // see `rests` in ../engine.ts
  uint32_t value_bytes = 0;
};

class NarrowScan;

class Cursor {
 public:
  Cursor(std::shared_ptr<Store> store, uint32_t family, bool fills_cache = true);
  ~Cursor();
  void Start(const SpanOptions& options);
  // A narrow scan has to be ended.
  bool is_narrow() const { return narrow_ != nullptr; }
  void End();
  // In the middle of a kept stretch, whose rows have no keys: Position is that of its end.
  bool IsInStretch() const;
  // Most rows so far came from kept stretches.
  bool IsMostlyKept() const;
  // Goes on with [from, to) in the state of the store that Start saw (versioned and forward only).
  void Move(const Slice& from, const Slice& to);
  // The first user key that the next page looks at; false at the end (or after an error, which Fill reports).
  bool Position(std::string* user) const;
  // Of the store, when Start saw it.
  uint64_t epoch() const { return iterator_.epoch(); }
  // Fills a page with at most `rows` rows. An empty page without `needed` is the end.
  Status Fill(uint32_t rows, PageOut* page);
  void DropIfStale(uint64_t super_version) { iterator_.DropIfStale(super_version); }

 private:
  void FillPlain(uint32_t rows, PageOut* page);
  void FillForward(uint32_t rows, PageOut* page);
  void FillReverse(uint32_t rows, PageOut* page);
  bool RestsAfterPassing(PageOut* page);
  void Seek(const Slice& user, uint64_t timestamp);
  void SeekForPrev(const Slice& user, uint64_t timestamp);

  bool versioned_;
  Stretches* stretches_;
  FreshIterator iterator_;
  std::unique_ptr<NarrowScan> narrow_;
  rocksdb::Iterator* it_ = nullptr;
  uint64_t at_ = 0;
  bool reverse_ = false, tombstones_ = false, all_versions_ = false, count_only_ = false, rests_ = false;
  uint32_t passed_ = 0;  // keys that gave no row
  std::chrono::steady_clock::time_point passing_since_;
  std::string from_, to_, user_, seek_;
};

// True when some key in [from, to) has a version newer than `after`. Opens only the files that may hold one.
Status ChangedSince(Store* store, const Slice& from, const Slice& to, uint64_t after, bool* changed);

}  // namespace alopex

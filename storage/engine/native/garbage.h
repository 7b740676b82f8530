// Versions that nobody can see any more go while the files of a span are written anew.
//
//     k @ 9   k @ 7(deleted)   k @ 4        nobody reads before 8: k@7 and k@4 go; nobody before 5: all stay
//
// A deletion mark may only go with everything under it. So all files that hold keys of the span are written in one go, and what
// lies outside of it in them stays as it is. Several threads share the work, each with a filter of its own. RocksDB parts it at the
// first or last key of some file, which may be among the versions of one key: what is above such an edge is looked up beforehand.
#pragma once
#include <rocksdb/compaction_filter.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "keys.h"

namespace alopex {

struct Garbage {
  Slice from, to;           // user keys
  uint64_t oldest_reader;
  bool is_all = false;      // nobody reads the span at all

  struct Edge {
    std::string stored;
    uint64_t seen_at = 0;  // the version of its user key that the oldest reader sees
    uint64_t removed = 0;  // from here to the next edge
  };
  std::vector<Edge> edges{};  // in order; the first is before all keys
  std::mutex counting{};

  bool Holds(const Slice& key) const { return key.compare(from) >= 0 && key.compare(to) < 0; }
  uint64_t Removed() const {
    uint64_t removed = 0;
    for (const Edge& edge : edges) removed += edge.removed;
    return removed;
  }
};

class GarbageFilter final : public rocksdb::CompactionFilter {
 public:
  explicit GarbageFilter(Garbage* garbage) : garbage_(garbage) {}
  ~GarbageFilter() override { Count(); }
  const char* Name() const override { return "alopex.garbage.1"; }

  Decision FilterV2(int, const Slice& stored, ValueType, const Slice& value, std::string*, std::string*) const override {
    const Slice key = UserKey(stored);
    if (!has_key_ || !IsSameKey(key, key_)) {
      has_key_ = true;
      key_.assign(key.data(), key.size());
      is_inside_ = garbage_->Holds(key);
      is_settled_ = false;
    }
    while (next_edge_ < garbage_->edges.size() && CompareStored(stored, garbage_->edges[next_edge_].stored) >= 0) Pass(stored);
    if (!is_inside_ || TimestampOf(stored) > garbage_->oldest_reader) return Decision::kKeep;
    if (garbage_->is_all) return Decision::kRemove;
    // The oldest reader sees the first version that is left, unless it is a deletion mark: then it sees nothing.
    const bool is_seen = !is_settled_ && !value.empty();
    is_settled_ = true;
    if (is_seen) return Decision::kKeep;
    removed_++;
    return Decision::kRemove;
  }

 private:
  void Pass(const Slice& stored) const {
    Count();
    const Garbage::Edge& edge = garbage_->edges[next_edge_++];
    if (IsSameKey(UserKey(edge.stored), key_) && edge.seen_at > TimestampOf(stored)) is_settled_ = true;
  }
  // A thread goes on behind the end of its share, up to the first version that stays: it counts a part of what the next one does.
  void Count() const {
    if (removed_ == 0) return;
    std::lock_guard<std::mutex> lock(garbage_->counting);
    uint64_t& removed = garbage_->edges[next_edge_ - 1].removed;
    removed = std::max(removed, removed_);
    removed_ = 0;
  }

  Garbage* garbage_;
  mutable size_t next_edge_ = 0;
  mutable uint64_t removed_ = 0;
  mutable std::string key_;
  mutable bool has_key_ = false, is_inside_ = false, is_settled_ = false;
};

// Only a compaction that the store has asked for has filters; there is one of those at a time.
class GarbageFilterFactory final : public rocksdb::CompactionFilterFactory {
 public:
  void Set(Garbage* garbage) { garbage_ = garbage; }
  const char* Name() const override { return "alopex.garbage.1"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(const rocksdb::CompactionFilter::Context& context) override {
    Garbage* const garbage = garbage_;
    return context.is_manual_compaction && garbage ? std::make_unique<GarbageFilter>(garbage) : nullptr;
  }

 private:
  std::atomic<Garbage*> garbage_{nullptr};
};

}  // namespace alopex

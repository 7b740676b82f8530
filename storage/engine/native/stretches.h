// What large scans have found, kept for the next ones: of a stretch of up to 1,024 rows the first bytes of each value, where the
// columns of fixed width lie. Handing those on costs a twentieth of stepping through RocksDB's iterators.
//
//     keys        a ──────────────── f ──────────────── m ───────── r ────── z
//     stretches   [  |  |  |  |  |  |)[  |  |××|  |  |  )  not kept [  |  |××)        ×× stale
//
// A stretch is made of parts of about 16 rows. A part holds the newest version of each key, so it is right for every reader at or
// after the newest timestamp in it, until something is written there: every write makes the parts of its keys stale before it is
// acknowledged. A scan reads again the parts that are stale or too new for it, and leaves the mended stretch in the old one's place.
// It reads the store as it was at its start, so it watches what is written from before that moment on: those parts are stale at once.
//
// Their memory is taken from the block cache's, a quarter of it at most, and goes back when they have not been used for a minute.
// Thread-safe.
#pragma once
#include <rocksdb/cache.h>
#include <rocksdb/write_batch.h>

#include <atomic>
#include <bitset>
#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace alopex {

// Some parts of a stretch.
using Parts = std::bitset<64>;

struct Stretch {
  struct Part {
    uint64_t newest;  // of all versions in it, deletion marks included
    uint32_t first_row;
    uint32_t key_at;   // in `keys`
    uint32_t hot = 0;  // a bit for each row that has been found changed: a hint, which rows that come and go make wrong
  };
  std::string from, to;  // user keys
  uint32_t width = 0, count = 0;
  std::string values;  // `width` bytes a row; zeros behind a shorter value
  std::vector<Part> parts;
  std::string keys;  // where the parts begin, one after the other

  // Of the part behind the last one: the end.
  std::string_view FirstKey(size_t part) const;
  uint32_t FirstRow(size_t part) const { return part < parts.size() ? parts[part].first_row : count; }
  size_t PartOf(std::string_view key) const;
  Parts NewerThan(uint64_t at) const;
};

class Stretches {
 public:
  // What has been written in a span since a scan of it began.
  struct Watch {
    std::string from, to;
    std::set<std::string, std::less<>> written;
    bool is_lost = false;  // too much to remember
  };

  explicit Stretches(std::shared_ptr<rocksdb::Cache> blocks)
      : blocks_(std::move(blocks)), shared_bytes_(blocks_->GetCapacity()), bytes_max_(shared_bytes_ / 4) {}

  // Before the scan's iterator is made. False: too many others do, this scan keeps nothing.
  bool BeginWatch(Watch* watch);
  void EndWatch(Watch* watch);

  // The stretch that begins at `from`, ends by `to` and suits the reader, but for a few parts: `unfit`. `border`: the next key at
  // which a stretch begins or ends, or `to`.
  std::shared_ptr<const Stretch> Find(const std::string& from, const std::string& to, uint32_t width, uint64_t at, Parts* unfit,
                                      std::string* border);
  // What a reader at `at` has seen. Unless much of it is stale, as good a one is there already, or it finds no room.
  void Keep(std::shared_ptr<const Stretch> stretch, uint64_t at, const Watch& watch);
  // Moves each key that lies inside a stretch to its end.
  void Align(std::vector<std::string>* keys);

  // After the store has been changed, and before anybody is told so.
  void Forget(const rocksdb::WriteBatch& written);
  void ForgetAll();
  // Now and then.
  void ForgetUnused();

 private:
  using Clock = std::chrono::steady_clock;
  struct Kept {
    std::shared_ptr<const Stretch> stretch;
    Parts stale;
    uint64_t newest;  // of all its parts: most readers are later, and need not look at each
    Clock::time_point used;
  };
  using Ages = std::list<Kept>;
  using Index = std::map<std::string_view, Ages::iterator>;  // by their ends
  class Forgetter;

  // All with mutex_ held.
  void ForgetKey(std::string_view key);
  void ForgetSpan(std::string_view from, std::string_view to);
  Index::iterator Remove(Index::iterator place);
  void Settle() { is_in_use_ = !index_.empty() || !watches_.empty(); }
  void ResizeBlocks();

  const std::shared_ptr<rocksdb::Cache> blocks_;
  const size_t shared_bytes_, bytes_max_;
  std::atomic<bool> is_in_use_{false};  // else writes have nothing to do here
  std::mutex mutex_;
  Ages ages_;  // the longest unused first
  Index index_;
  std::vector<Watch*> watches_;
  size_t bytes_ = 0;
};

}  // namespace alopex

// One open RocksDB folder. Shared by every JavaScript thread of the process that opens the same path.
//
// Fail-stop: after one failed write none is acknowledged (`failure_`). When there was no room for it (disk, quota, file
// descriptors), Resume ends that as soon as there is; after a failed fsync nothing does, because what it left on disk is
// unknown: the folder has to be opened anew.
#pragma once
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/options.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "files.h"
#include "folder.h"
#include "gaps.h"
#include "garbage.h"
#include "stretches.h"

namespace alopex {

using rocksdb::Slice;
using rocksdb::Status;

enum Family : uint32_t { kData = 0, kRaft = 1, kState = 2, kLocal = 3, kFamilies = 4 };

struct OpenOptions {
  std::string path;
  size_t cache_bytes = size_t{128} << 20;
  size_t write_buffer_bytes = size_t{64} << 20;
  bool no_sync = false;  // control runs of the crash tests only
};

// What a group of batches has to do with groups that found no room.
struct Terms {
  uint32_t refusals_heard = 0;  // of Store::refusals, when its batches were queued
  bool makes_room = false;      // what it removes comes back: it may have the last part of the reserve, and pass refused groups

  bool operator!=(const Terms& other) const {
    return refusals_heard != other.refusals_heard || makes_room != other.makes_room;
  }
};

// What there was too little of.
enum class Lack { kNothing, kRoom, kDescriptors };

class Store {
 public:
  // The store that is open already in this process under the same path, or a new one.
  static Status Open(const OpenOptions& options, std::shared_ptr<Store>* store);
  ~Store();

  // One handle at a time may own it: two that each gave out timestamps would overwrite each other's commits. False: another does.
  bool Own() { return !is_owned_.exchange(true); }
  void Disown() { is_owned_ = false; }

  rocksdb::DB* db() const { return db_; }
  rocksdb::ColumnFamilyHandle* family(uint32_t id) const { return families_[id]; }
  const rocksdb::Options& data_options() const { return data_options_; }
  Stretches* stretches() const { return stretches_.get(); }
  Gaps* gaps() { return &gaps_; }
  const std::string& path() const { return options_.path; }
  Status InPlace() const { return folder_.InPlace(); }

  // Whether blocks can be added to the cache without driving out others.
  bool CacheHasRoom() const { return cache_->GetUsage() < cache_->GetCapacity() / 10 * 9; }

  // Writes one group (a serialized WriteBatch). `sync`: returns after an fsync that covers it and all before it. After a group
  // that found no room all others are refused whose owner had not heard of it; `refusals`: what it has heard of with this one.
  Status WriteGroup(std::string* serialized, bool sync, bool has_range_deletes, const Terms& terms, uint32_t* refusals);
  // The same without range deletions, if it waits for nothing but its own fsync. False: it is not done; WriteGroup will do it, or say why not.
  bool WriteAtOnce(const Slice& serialized, bool sync);

  // Counts what an iterator cannot notice by the sequence number: range deletions and ingested files. Odd while one
  // of them is under way: then no kept iterator may be used.
  uint64_t epoch() const { return epoch_.load(std::memory_order_acquire); }

  // After a failure for want of room: when there is some, writes are taken again. If RocksDB itself has failed, what is in
  // memory is written to files before, and a new log is begun. The error says that there is still no room.
  Status Resume(uint32_t refusals_heard);

  Status Checkpoint(const std::string& to);
  Status Ingest(const std::vector<std::string>& files);
  // Free pages of the heap go back to the system: after a load, which leaves many.
  static void ReturnMemory();
  Status Flush();
  Status Compact();
  // Writes the files of the user keys in [from, to) anew, without the versions that nobody who reads at `oldest_reader` or
  // later can see, all of which were written before the call. `share`: how much of the span is left then, as a guess. `removed`:
  // the number of versions that went; -1 when the span is too large for it, the disk too full, or EndRewriting was called.
  Status Rewrite(const std::string& from, const std::string& to, uint64_t oldest_reader, double share, int64_t* removed);
  // Gives back the room of a span that nobody reads or writes any more: whole files at once, the rest by writing its files anew
  // where that is worth it. Some of it may stay.
  Status Discard(const std::string& from, const std::string& to);
  // A rewriting under way ends soon, without a result.
  void EndRewriting();
  uint32_t WritingProgress() const;
  std::string ScratchFile();

 private:
  class Listener;
  void CountMemory();
  bool IsCompacting() const;
  Status MakeRoom(uint64_t bytes, bool makes_room);
  Status WriteGroupNow(std::string* serialized, bool sync, bool has_range_deletes, const Terms& terms);
  Status Write(rocksdb::WriteBatch* batch, bool sync, bool no_slowdown);
  Status Refuse(const Status& why);
  Status ResumeDatabase();
  explicit Store(OpenOptions options) : options_(std::move(options)) {}
  Status OpenDatabase();
  class EpochChange;
  class OwnCompactions;
  class Rewriting;
  uint64_t FilesOf(const Slice& from, const Slice& to, std::vector<std::string>* names);
  uint64_t BytesOf(const Slice& from, const Slice& to, bool with_memory) const;
  bool IsInMemory(const Slice& from, const Slice& to) const;
  uint64_t FreeBytes() const;
  bool IsWorthWriting(const Slice& from, const Slice& to, uint64_t few_bytes);
  Status FindEdges(Garbage* garbage);
  Status WriteAnew(Garbage* garbage, double share, bool* is_done);
  Status CutOut(Garbage* garbage);
  bool AwaitFailedCompactions();
  void LetOldFilesGo();

  OpenOptions options_;
  Folder folder_;
  std::atomic<bool> is_owned_{false};
  std::shared_ptr<Files> files_ = std::make_shared<Files>(&folder_);
  std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(files_);
  rocksdb::Options data_options_;
  std::shared_ptr<rocksdb::Cache> cache_;
  std::unique_ptr<Stretches> stretches_;
  Gaps gaps_;
  rocksdb::DB* db_ = nullptr;
  std::vector<rocksdb::ColumnFamilyHandle*> families_;

  std::mutex gate_;        // one group at a time; also held while a checkpoint picks its files
  Status failure_;         // guarded by gate_: the first failed write
  uint32_t refusals_ = 0;  // guarded by gate_: how often writing has ended
  bool all_synced_ = true; // guarded by gate_: an fsync covers everything written so far
  bool has_to_resume_ = false;  // guarded by gate_: RocksDB takes no writes either
  uint64_t in_memory_ = 0;      // guarded by gate_: bytes that are in no data file yet, at most
  // What RocksDB's own threads tell.
  struct Background {
    std::atomic<Lack> lack{Lack::kNothing};
    std::atomic<bool> log_switched{false}, flushed{false};
  };
  std::shared_ptr<Background> background_ = std::make_shared<Background>();
  std::mutex compacting_;  // one compaction of ours at a time
  std::mutex rewriting_gate_;
  bool is_rewriting_ = false;  // guarded by rewriting_gate_
  std::atomic<bool> is_merging_{false};  // files are being written anew
  std::atomic<bool> must_end_{false};
  std::atomic<uint64_t> epoch_{0};
  std::atomic<uint64_t> scratch_files_{0};
};

}  // namespace alopex

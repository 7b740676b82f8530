// The store's files when there is no room for them: what fails for want of room leaves nothing behind that a later
// opening could take for damage or for a commit, and the store can go on when there is room again.
//
//     the log:   … group 41 | group 42 | half of group 43   →  cut back to the end of 42; whatever RocksDB still has of 43
//                                                              in its buffers is dropped, and a new log is begun
//
// Room is also a file descriptor and a quota: RocksDB only takes a full disk for an error that passes.
//
// On a full disk the log, what is flushed from memory and the small files take their room from the store's reserve. Compactions
// do not: one that found no room is not tried again before there is more, or ten minutes later. One that makes room may take
// what it is given of the reserve.
//
// A log that is synced in small steps has zeros written ahead of its end. An fsync that leaves the file's size and blocks as they
// are need not wait for the file system's journal, and takes half the time. What that means after a power cut: log_check.cc.
#pragma once
#include <rocksdb/file_system.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "folder.h"
#include "reserve.h"

namespace alopex {

// Whether an error's text says that the process or the system has no file descriptor left.
bool IsOutOfDescriptors(const std::string& text);

// Whether link() failed with `error` because the file system has no hard links, or none from there to here: then copies do.
bool HasNoLinks(int error);

// While one lives, its thread reads single keys. RocksDB takes a kept iterator's seeks for a scan, and has the system read
// ahead of each, cached or not: that is done only where a key's block follows what was asked for before.
class Seeking {
 public:
  Seeking() { Now() = true; }
  ~Seeking() { Now() = false; }
  static bool& Now() {
    static thread_local bool now = false;
    return now;
  }
};

class Files final : public rocksdb::FileSystemWrapper {
 public:
  // `folder` outlives it.
  explicit Files(const Folder* folder) : FileSystemWrapper(rocksdb::FileSystem::Default()) { state_->folder = folder; }

  // Before each group: a log that fails is cut back to here. One that will be synced starts for the disk as soon as it is written.
  void BeginGroup(bool will_sync) {
    state_->will_sync.store(will_sync, std::memory_order_relaxed);
    state_->group.fetch_add(1, std::memory_order_relaxed);
  }
  // Notes the MANIFEST that the opening has written (folder.h).
  void Opened(const std::string& folder);
  // Whether the newest log has failed: nothing may be written before there is another.
  bool LogFailed() const { return state_->log_failed.load(); }
  // Whether an fsync failed: then nobody knows what is on disk, and nothing is ever written again.
  bool SyncFailed() const { return state_->sync_failed.load(); }
  // Grows with each write and each sync that has ended, of any file.
  uint32_t progress() const { return state_->progress.load(std::memory_order_relaxed); }
  Reserve* reserve() { return &state_->reserve; }
  // What is merged from now on makes room: it does not wait, and may take so many bytes from the reserve. `alone`: only what
  // this thread merges, or another family's compaction would use up the little that there is.
  void BeginMakingRoom(uint64_t reserve_bytes, bool alone) {
    state_->only_maker = alone ? std::this_thread::get_id() : std::thread::id();
    state_->lent = reserve_bytes;
    state_->makes_room = true;
  }
  void EndMakingRoom() { state_->makes_room = false; }
  // Whether the last compaction found no room.
  bool CompactionsWait() const { return state_->compactions_wait.load(); }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewRandomAccessFile(const std::string& name, const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewLogger(const std::string& name, const rocksdb::IOOptions& options,
                              std::shared_ptr<rocksdb::Logger>* logger, rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus LockFile(const std::string& name, const rocksdb::IOOptions&, rocksdb::FileLock** lock,
                             rocksdb::IODebugContext*) override {
    return TakeFileLock(name, lock);
  }
  rocksdb::IOStatus UnlockFile(rocksdb::FileLock* lock, const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
    ReleaseFileLock(lock);
    return rocksdb::IOStatus::OK();
  }

 private:
  template <typename Use>
  rocksdb::IOStatus IfInPlace(Use use) const {
    const rocksdb::IOStatus status = state_->folder->InPlace();
    return status.ok() ? use() : status;
  }

  struct State {
    const Folder* folder = nullptr;
    std::atomic<uint64_t> group{0};
    std::atomic<uint32_t> progress{0};
    std::atomic<bool> will_sync{false};  // the group that is being written
    std::atomic<bool> log_failed{false}, sync_failed{false}, compactions_wait{false}, makes_room{false};
    std::atomic<uint64_t> lent{0};  // of the reserve, to what makes room
    std::atomic<std::thread::id> only_maker{std::thread::id()};
    Reserve reserve;

    bool MakesRoom() const;
    void CompactionFailed();
    bool CompactionMayWrite(const std::string& name);
    bool Lend(uint64_t bytes);

    std::mutex noting;
    std::string manifest;  // guarded by noting: the one that was last synced, and how far
    uint64_t manifest_bytes = 0;

    std::mutex compactions;
    uint64_t free_wanted = 0;  // guarded by compactions; 0: not known yet
    std::chrono::steady_clock::time_point failed_at;
  };
  class Written;
  class Sought;
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace alopex

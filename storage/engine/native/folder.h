// What guards a store's folder against mistakes that RocksDB would not notice.
#pragma once
#include <rocksdb/env.h>
#include <rocksdb/io_status.h>

#include <atomic>
#include <cstdint>
#include <string>

namespace alopex {

class Folder {
 public:
  ~Folder();
  // RocksDB's own lock is a file, which people delete when they take it for stale. This one is on the folder itself.
  // Succeeds also where the file system cannot lock a folder.
  rocksdb::Status Take(const std::string& path);
  // When RocksDB has opened it: by its file IDENTITY it shows whether the folder was emptied and filled again.
  void HoldIdentity();
  // RocksDB goes on writing to the files that it has open, but makes, opens and removes others by their paths. Once those lead
  // elsewhere, as after `mv data old; mv restored data`, that would ruin both stores. So this is asked before.
  rocksdb::IOStatus InPlace() const;

 private:
  std::string path_;
  int fd_ = -1;
  std::atomic<int> identity_{-1};
};

// RocksDB's lock of a file, as it takes it itself; but after one attempt that could not open the file, it would refuse it for good.
rocksdb::IOStatus TakeFileLock(const std::string& name, rocksdb::FileLock** lock);
void ReleaseFileLock(rocksdb::FileLock* lock);

// RocksDB believes a MANIFEST that is cut short or outdated, and deletes the data files that it does not name. So an empty file,
// `synced-000012-4711`, says how far the newest one has come, for ../missing-files.ts. That is in its name, which an older copy
// of the folder does not overwrite. It may lag behind: it is not synced, and done without where it cannot be made.
void NoteSynced(const std::string& manifest, uint64_t bytes);

}  // namespace alopex

#include "files.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace alopex {

using rocksdb::FSWritableFile;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

namespace {

bool Says(const std::string& text, int error) { return text.find(strerror(error)) != std::string::npos; }

// An error that passes when others give something back, as RocksDB knows it.
IOStatus Passing(IOStatus status) {
  if (status.ok() || status.IsNoSpace()) return status;
  const std::string text = status.ToString();
  return IsOutOfDescriptors(text) || Says(text, EDQUOT) ? IOStatus::NoSpace(text) : status;
}

IOStatus NoRoom(const std::string& name) {
  IOStatus status = IOStatus::NoSpace(name, strerror(ENOSPC));
  status.SetRetryable(true);
  return status;
}

bool EndsWith(const std::string& text, const char* end) {
  const size_t size = strlen(end);
  return text.size() >= size && text.compare(text.size() - size, size, end) == 0;
}

constexpr std::chrono::minutes kCompactionsWait{10};
constexpr uint64_t kMoreRoom = uint64_t{16} << 20;
constexpr size_t kZeroBytes = size_t{256} << 10;    // written ahead of a log's end at a time
constexpr size_t kZeroStep = size_t{8} << 10;       // the kernel caches what one call wrote as one piece, and each fsync walks it
constexpr uint64_t kSmallSync = uint64_t{32} << 10;  // beyond it, writing everything twice costs more than it saves
constexpr uint32_t kSmallSyncsBeforeZeros = 16;

}  // namespace

bool IsOutOfDescriptors(const std::string& text) { return Says(text, EMFILE) || Says(text, ENFILE); }

bool HasNoLinks(int error) {
  return error == EXDEV || error == EPERM || error == EOPNOTSUPP || error == ENOSYS || error == EMLINK;
}

bool Files::State::MakesRoom() const {
  const std::thread::id only = only_maker;
  return makes_room && (only == std::thread::id() || only == std::this_thread::get_id());
}

void Files::State::CompactionFailed() {
  std::lock_guard<std::mutex> lock(compactions);
  compactions_wait = true;
  free_wanted = 0;
  failed_at = std::chrono::steady_clock::now();
}

bool Files::State::CompactionMayWrite(const std::string& name) {
  if (!compactions_wait) return true;
  std::lock_guard<std::mutex> lock(compactions);
  struct statvfs about;
  if (statvfs(name.c_str(), &about) == 0 && std::chrono::steady_clock::now() - failed_at < kCompactionsWait) {
    const uint64_t free = about.f_bavail * uint64_t{about.f_frsize};
    if (free_wanted == 0) free_wanted = free + free / 8 + kMoreRoom;  // what the last one wrote is gone by now
    if (free < free_wanted) return false;
  }
  compactions_wait = false;
  return true;
}

bool Files::State::Lend(uint64_t bytes) {
  uint64_t left = lent;
  while (left >= bytes && !lent.compare_exchange_weak(left, left - bytes)) {
  }
  return left >= bytes && reserve.Give(bytes);
}

class Files::Written final : public rocksdb::FSWritableFileWrapper {
 public:
  Written(std::unique_ptr<FSWritableFile> file, std::shared_ptr<State> state, std::string name)
      : FSWritableFileWrapper(file.get()),
        file_(std::move(file)),
        state_(std::move(state)),
        name_(std::move(name)),
        is_log_(EndsWith(name_, ".log")),
        is_manifest_(name_.find("/MANIFEST-", name_.rfind('/')) != std::string::npos),
        takes_reserve_(!EndsWith(name_, ".sst") && !EndsWith(name_, ".ingest")) {}

  // Files of flushes have a high priority, those of compactions a low one.
  void SetIOPriority(rocksdb::Env::IOPriority priority) override {
    takes_reserve_ = priority == rocksdb::Env::IO_HIGH;
    is_compaction_ = priority == rocksdb::Env::IO_LOW;
    file_->SetIOPriority(priority);
  }

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    if (failed_) return IOStatus::OK();  // the store has refused this group, and takes no other before there is a new log
    if (is_log_) {
      const uint64_t group = state_->group.load(std::memory_order_relaxed);
      if (group != group_) {
        group_ = group;
        group_begins_ = size_;
      }
      WriteZerosAhead(size_ + data.size(), options, debug);
    }
    IOStatus status = Put(data, options, debug);
    if (!status.ok() && is_log_) {
      failed_ = true;
      state_->log_failed = true;
      const IOStatus cut = file_->Truncate(group_begins_, options, debug);
      if (!cut.ok()) return cut;
    }
    return status;
  }
  IOStatus Append(const Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo&,
                  IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
    if (is_log_ && !failed_ && size_ > group_begins_ && state_->will_sync.load(std::memory_order_relaxed)) {
      // Only a head start: the fsync that follows says whether it is on the disk.
      file_->RangeSync(group_begins_, size_ - group_begins_, options, debug).PermitUncheckedError();
    }
    return file_->Flush(options, debug);
  }
  IOStatus Truncate(uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    size_ = zeros_end_ = size;
    return file_->Truncate(size, options, debug);
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    const IOStatus cut = zeros_end_ > size_ && !failed_ ? Truncate(size_, options, debug) : IOStatus::OK();
    const IOStatus closed = file_->Close(options, debug);
    return cut.ok() ? closed : cut;
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return Synced(file_->Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return Synced(file_->Fsync(options, debug));
  }

 private:
  // While the log is synced in small steps. Zeros that find no room are done without: the record behind them tells.
  void WriteZerosAhead(uint64_t record_end, const IOOptions& options, IODebugContext* debug) {
    const uint64_t syncs = syncs_;
    if (syncs != syncs_seen_) {
      syncs_seen_ = syncs;
      small_syncs_++;
      synced_size_ = size_;
    }
    if (record_end - synced_size_ > kSmallSync) small_syncs_ = 0;
    if (record_end <= zeros_end_ || small_syncs_ < kSmallSyncsBeforeZeros) return;
    static const auto* const zeros = new std::string(kZeroStep, '\0');
    zeros_end_ = (record_end / kZeroBytes + 1) * kZeroBytes;
    for (uint64_t at = record_end; at < zeros_end_; at = (at / kZeroStep + 1) * kZeroStep) {
      if (!file_->PositionedAppend(Slice(zeros->data(), kZeroStep - at % kZeroStep), at, options, debug).ok()) return;
    }
  }

  // At its place in the file: what a write left that found no room is written over.
  IOStatus Put(const Slice& data, const IOOptions& options, IODebugContext* debug) {
    const bool makes_room = is_compaction_ && state_->MakesRoom();
    if (is_compaction_ && !makes_room && !state_->CompactionMayWrite(name_)) return NoRoom(name_);
    for (;;) {
      IOStatus status = Passing(file_->PositionedAppend(data, size_, options, debug));
      state_->progress.fetch_add(1, std::memory_order_relaxed);
      if (status.ok()) size_ += data.size();
      if (!status.IsNoSpace()) return status;
      if (makes_room ? state_->Lend(data.size()) : takes_reserve_ && state_->reserve.Give(data.size())) continue;
      if (is_compaction_) state_->CompactionFailed();
      return status;
    }
  }

  IOStatus Synced(IOStatus status) {
    syncs_++;
    state_->progress.fetch_add(1, std::memory_order_relaxed);
    if (status.ok() && is_manifest_) {
      std::lock_guard<std::mutex> lock(state_->noting);
      state_->manifest = name_;
      state_->manifest_bytes = size_;
      // CURRENT names a new one only after its first sync.
      if (syncs_ > 1 && state_->folder->InPlace().ok()) NoteSynced(name_, size_);
    }
    if (status.ok()) return status;
    state_->sync_failed = true;
    return IOStatus::IOError(status.ToString());  // whatever the reason: it does not pass
  }

  std::unique_ptr<FSWritableFile> file_;
  std::shared_ptr<State> state_;
  const std::string name_;
  const bool is_log_, is_manifest_;
  bool takes_reserve_, is_compaction_ = false, failed_ = false;
  uint64_t size_ = 0, group_ = ~uint64_t{0}, group_begins_ = 0;
  std::atomic<uint64_t> syncs_{0};  // a flush syncs logs too, in its own thread
  uint64_t syncs_seen_ = 0, small_syncs_ = 0, synced_size_ = 0, zeros_end_ = 0;
};

void Files::Opened(const std::string& folder) {
  std::lock_guard<std::mutex> lock(state_->noting);
  std::string current;
  const bool is_read = rocksdb::ReadFileToString(this, folder + "/CURRENT", &current).ok();
  if (is_read && folder + "/" + current == state_->manifest + "\n") NoteSynced(state_->manifest, state_->manifest_bytes);
}

IOStatus Files::NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                std::unique_ptr<FSWritableFile>* file, IODebugContext* debug) {
  const auto make = [&] { return Passing(FileSystemWrapper::NewWritableFile(name, options, file, debug)); };
  IOStatus status = IfInPlace(make);
  // The folder's entry wants room too.
  if (status.IsNoSpace() && !IsOutOfDescriptors(status.ToString()) && state_->reserve.Give(0)) status = make();
  if (!status.ok()) return status;
  *file = std::make_unique<Written>(std::move(*file), state_, name);
  if (EndsWith(name, ".log")) state_->log_failed = false;
  return status;
}

class Files::Sought final : public rocksdb::FSRandomAccessFileWrapper {
 public:
  explicit Sought(std::unique_ptr<FSRandomAccessFile> file)
      : FSRandomAccessFileWrapper(file.get()), file_(std::move(file)) {}

  IOStatus Prefetch(uint64_t offset, size_t bytes, const IOOptions& options, IODebugContext* debug) override {
    if (Seeking::Now()) {
      const uint64_t end = asked_until_.exchange(offset + bytes, std::memory_order_relaxed);
      if (offset > end || offset + bytes < end) return IOStatus::OK();
    }
    return file_->Prefetch(offset, bytes, options, debug);
  }

 private:
  std::unique_ptr<FSRandomAccessFile> file_;
  std::atomic<uint64_t> asked_until_{0};
};

IOStatus Files::NewRandomAccessFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSRandomAccessFile>* file, IODebugContext* debug) {
  const IOStatus status = IfInPlace([&] { return Passing(FileSystemWrapper::NewRandomAccessFile(name, options, file, debug)); });
  if (status.ok()) *file = std::make_unique<Sought>(std::move(*file));
  return status;
}

IOStatus Files::LinkFile(const std::string& from, const std::string& to, const IOOptions& options,
                         IODebugContext* debug) {
  return IfInPlace([&] {
    if (link(from.c_str(), to.c_str()) == 0) return IOStatus::OK();
    return HasNoLinks(errno) ? IOStatus::NotSupported(strerror(errno)) : FileSystemWrapper::LinkFile(from, to, options, debug);
  });
}

IOStatus Files::RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                           IODebugContext* debug) {
  return IfInPlace([&] { return FileSystemWrapper::RenameFile(from, to, options, debug); });
}

IOStatus Files::DeleteFile(const std::string& name, const IOOptions& options, IODebugContext* debug) {
  return IfInPlace([&] { return FileSystemWrapper::DeleteFile(name, options, debug); });
}

IOStatus Files::NewLogger(const std::string& name, const IOOptions& options, std::shared_ptr<rocksdb::Logger>* logger,
                          IODebugContext* debug) {
  return IfInPlace([&] { return FileSystemWrapper::NewLogger(name, options, logger, debug); });
}

}  // namespace alopex

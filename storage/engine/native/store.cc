#include "store.h"

#include <fcntl.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif
#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstring>
#include <map>
#include <thread>

#include "block_memory.h"
#include "borders.h"
#include "counted_cache.h"
#include "garbage.h"
#include "history.h"
#include "keys.h"
#include "huge_pages.h"
#include "log_check.h"
#include "memtable.h"

namespace alopex {

namespace {

constexpr size_t kSmallWriteBuffer = size_t{8} << 20;  // for the families with few and small entries
constexpr uint64_t kLogBytesMax = uint64_t{256} << 20; // write-ahead log kept before the oldest memtable is flushed
constexpr uint64_t kReserve = uint64_t{8} << 20;       // held beside what is in memory; writes end when half of it is gone
constexpr int kFailedCompactionWaits = 250;            // of 10 ms
constexpr uint64_t kReserveToGoOn = kReserve / 8 * 5;
constexpr uint64_t kReserveToMakeRoom = kReserve / 8;  // of which only what makes room may take the rest
constexpr std::chrono::seconds kOldLogWait{2};         // another thread removes the log of what was flushed
constexpr std::chrono::seconds kCompactionWait{15};    // at most
constexpr std::chrono::seconds kOldFilesWait{2};       // after a compaction, until its files are gone
constexpr uint64_t kEntryBytes = 16;                   // that an entry may take in a data file beyond those in the log
constexpr uint64_t kRewrittenBuffersMax = 16;          // write buffers' worth of files written anew at once: 1 GB, some seconds
constexpr uint32_t kRewritersMax = 4;                  // threads for that, each with whole files of the last level
constexpr uint64_t kDiscardedMin = uint64_t{1} << 20;  // of a span that nobody reads: for less no file is written anew
constexpr uint64_t kManyFiles = 65536;                 // a process that may open so many keeps all data files open
constexpr size_t kFilesOfOpener = 32;                  // for each so many, one more thread opens files at the start
constexpr size_t kOpenersMax = 16;

// Large buffers (a transaction's writes, memtables) come from the system and go back to it at once. Left alone, glibc
// raises the size from which it does so with the first that is freed, and a load leaves its memory in the heap for good.
constexpr int kMappedBytes = 256 << 10;
void SettleMalloc() {
#ifdef __GLIBC__
  mallopt(M_MMAP_THRESHOLD, kMappedBytes);
  mallopt(M_TRIM_THRESHOLD, 4 * kMappedBytes);
#endif
}

// Stateless and needed until the last background thread is gone, so never freed.
const VersionedComparator* Order() {
  static const auto* order = new VersionedComparator;
  return order;
}

std::mutex open_mutex;
std::map<std::string, std::weak_ptr<Store>>& OpenStores() {
  static auto* stores = new std::map<std::string, std::weak_ptr<Store>>;
  return *stores;
}

Status Errno(const std::string& what) {
  const std::string text = strerror(errno);
  return errno == ENOSPC || errno == EDQUOT ? Status::NoSpace(what, text) : Status::IOError(what, text);
}

Status SyncFolder(const std::string& path) {
  const int fd = open(path.c_str(), O_RDONLY | O_DIRECTORY);
  if (fd < 0) return Errno(path);
  Status status = fsync(fd) == 0 ? Status::OK() : Errno(path);
  close(fd);
  return status;
}

// Repeats a system call that finds the disk full, with room from the reserve if there is one.
template <typename Call>
auto WithRoom(Reserve* reserve, Call call) {
  const auto result = call();
  const bool is_full = result < 0 && (errno == ENOSPC || errno == EDQUOT);
  return is_full && reserve != nullptr && reserve->Give(0) ? call() : result;
}

// Copies the first `bytes` of a file and makes the copy durable.
Status CopyFile(const std::string& from, const std::string& to, uint64_t bytes, Reserve* reserve) {
  const int in = open(from.c_str(), O_RDONLY);
  if (in < 0) return Errno(from);
  const int out = WithRoom(reserve, [&] { return open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL, 0644); });
  if (out < 0) {
    close(in);
    return Errno(to);
  }
  Status status;
  std::string buffer(1 << 16, '\0');
  while (bytes > 0) {
    const ssize_t got = read(in, &buffer[0], std::min<uint64_t>(buffer.size(), bytes));
    if (got < 0) status = Errno(from);
    if (got <= 0) break;
    for (ssize_t done = 0; done < got && status.ok();) {
      const ssize_t put = WithRoom(reserve, [&] { return write(out, buffer.data() + done, got - done); });
      if (put < 0) status = Errno(to);
      done += std::max<ssize_t>(put, 0);
    }
    if (!status.ok()) break;
    bytes -= got;
  }
  if (status.ok() && fsync(out) != 0) status = Errno(to);
  close(in);
  close(out);
  return status;
}

GarbageFilterFactory& FiltersOf(const rocksdb::Options& data) {
  return static_cast<GarbageFilterFactory&>(*data.compaction_filter_factory);
}

bool EndsWith(const std::string& text, const std::string& end) {
  return text.size() >= end.size() && text.compare(text.size() - end.size(), end.size(), end) == 0;
}

// Under the folder's lock: a log that another process writes may seem to have a gap, and is cut short while it is mapped here.
Status CheckLogs(rocksdb::Env* env, const std::string& folder) {
  rocksdb::FileLock* lock = nullptr;
  Status status = env->LockFile(folder + "/LOCK", &lock);
  if (!status.ok()) return status;
  if (LogHidesRecords(folder)) {
    if (!LogEndIsTorn(folder)) status = Status::Corruption("a record of the log is damaged, and records behind it were durable");
    else if (!EndLogsAtGaps(folder)) status = Errno("the torn end of the log");
  }
  const Status unlocked = env->UnlockFile(lock);
  return status.ok() ? unlocked : status;
}

// Data files that are kept open: all, unless the process may open only few files. Then the clients have the other half.
int OpenFilesMax() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur > kManyFiles) return -1;
  return std::max<int>(limit.rlim_cur / 2, 24);
}

// RocksDB starts that many threads anew for each family, twice, however few files there are to open.
int OpenersFor(const std::string& folder) {
  std::vector<std::string> files;
  rocksdb::Env::Default()->GetChildren(folder, &files).PermitUncheckedError();  // a new store has none
  return std::min<size_t>(1 + files.size() / kFilesOfOpener, kOpenersMax);
}

rocksdb::ColumnFamilyOptions FamilyOptions(const OpenOptions& options, const std::shared_ptr<rocksdb::Cache>& cache,
                                           uint32_t id) {
  rocksdb::ColumnFamilyOptions family;
  family.write_buffer_size = id == kState || id == kLocal ? kSmallWriteBuffer : options.write_buffer_bytes;
  family.max_write_buffer_number = 3;
  family.compression = rocksdb::kNoCompression;
  family.level_compaction_dynamic_level_bytes = true;

  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  table.block_size = 8 << 10;
  table.format_version = 5;
  table.checksum = rocksdb::kxxHash64;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10, false));
  if (id == kData) {
    family.comparator = Order();
    family.memtable_factory = NewMemtableFactory();
    family.prefix_extractor = std::make_shared<UserKeyTransform>();
    family.memtable_prefix_bloom_size_ratio = 0.02;
    // A search of the skip list touches some thirty places all over it.
    if (family.write_buffer_size >= 8 * kHugePageBytes) family.arena_block_size = family.memtable_huge_page_size = kHugePageBytes;
    family.compaction_filter_factory = std::make_shared<GarbageFilterFactory>();
    family.sst_partitioner_factory = std::make_shared<TableBordersFactory>();
    family.table_properties_collector_factories.push_back(std::make_shared<NewestVersionCollectorFactory>());
    table.whole_key_filtering = false;
  }
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return family;
}

}  // namespace

// A memtable that is sealed begins a new log file. The next group is then synced whatever was asked, so that the end
// of the old log can never be lost while the new one survives.
class Store::Listener final : public rocksdb::EventListener {
 public:
  explicit Listener(std::shared_ptr<Background> background) : background_(std::move(background)) {}
  void OnMemTableSealed(const rocksdb::MemTableInfo&) override { background_->log_switched = true; }
  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo&) override { background_->flushed = true; }
  // Flushes stand still after it, so writes end here, and not when they have filled the memory. A compaction can wait.
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, Status* error) override {
    if (!error->IsNoSpace() || reason == rocksdb::BackgroundErrorReason::kCompaction) return;
    background_->lack = IsOutOfDescriptors(error->ToString()) ? Lack::kDescriptors : Lack::kRoom;
  }
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, Status, bool* by_itself) override { *by_itself = false; }

 private:
  std::shared_ptr<Background> background_;
};

class Store::EpochChange {
 public:
  EpochChange(Store* store, bool needed) : store_(needed ? store : nullptr) { Step(); }
  ~EpochChange() { Step(); }

 private:
  void Step() {
    if (store_) store_->epoch_.fetch_add(1, std::memory_order_release);
  }
  Store* store_;
};

Status Store::Open(const OpenOptions& options, std::shared_ptr<Store>* store) {
  std::lock_guard<std::mutex> lock(open_mutex);
  auto& slot = OpenStores()[options.path];
  *store = slot.lock();
  if (*store) return Status::OK();
  SettleMalloc();
  std::shared_ptr<Store> opened(new Store(options));
  Status status = opened->OpenDatabase();
  if (!status.ok()) return status;
  ReturnMemory();  // of the logs that were read
  slot = opened;
  *store = opened;
  return Status::OK();
}

Status Store::OpenDatabase() {
  rocksdb::DBOptions db;
  db.env = env_.get();
  db.create_if_missing = true;
  db.create_missing_column_families = true;
  db.paranoid_checks = true;
  db.max_background_jobs = 2;
  db.max_open_files = OpenFilesMax();
  db.max_file_opening_threads = OpenersFor(options_.path);
  db.max_total_wal_size = kLogBytesMax;
  // Nor does the listener let RocksDB go on by itself after an error: Resume does, and a store that is closed meanwhile
  // would wait for RocksDB for ever.
  db.max_bgerror_resume_count = 0;
  db.bytes_per_sync = 1 << 20;
  db.allow_concurrent_memtable_write = false;  // there is one writer: see WriteGroup
  db.enable_write_thread_adaptive_yield = false;
  db.stats_dump_period_sec = 0;
  db.stats_persist_period_sec = 0;
  db.info_log_level = rocksdb::WARN_LEVEL;
  db.max_log_file_size = 1 << 20;
  db.keep_log_file_num = 2;
  db.listeners.push_back(std::make_shared<Listener>(background_));

  const auto memory = std::make_shared<BlockMemory>();
  cache_ = std::make_shared<CountedCache>(rocksdb::NewLRUCache(options_.cache_bytes, -1, false, 0.5, memory), memory);
  stretches_ = std::make_unique<Stretches>(cache_);
  const char* names[kFamilies] = {"default", "raft", "state", "local"};
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  for (uint32_t id = 0; id < kFamilies; id++) families.emplace_back(names[id], FamilyOptions(options_, cache_, id));
  data_options_ = rocksdb::Options(db, families[kData].options);

  mkdir(options_.path.c_str(), 0755);  // RocksDB says what is wrong with it
  Status status = folder_.Take(options_.path);
  if (!status.ok()) return status;
  files_->reserve()->Open(options_.path);
  // A whole log opens at once. A log with a bad record opens only when nothing in it says that an fsync covered the
  // bad place: then it is the torn end of a crash, and everything before it is kept. Else acknowledged writes would
  // be lost without a word.
  status = CheckLogs(env_.get(), options_.path);
  if (!status.ok()) return status;
  db.wal_recovery_mode = rocksdb::WALRecoveryMode::kAbsoluteConsistency;
  status = rocksdb::DB::Open(db, options_.path, families, &families_, &db_);
  if (status.IsCorruption() && LogEndIsTorn(options_.path)) {
    db.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
    status = rocksdb::DB::Open(db, options_.path, families, &families_, &db_);
  } else if (status.IsNoSpace()) {
    // Without a reserve (an earlier release made the store, or another program was quicker): what the logs hold stays in
    // memory. A torn log would have to be replaced, and cannot.
    const Status lack = status;
    db.avoid_flush_during_recovery = true;
    for (auto& family : families) {
      family.options.write_buffer_size = 2 * kLogBytesMax;
      family.options.memtable_prefix_bloom_size_ratio = 0;
    }
    status = rocksdb::DB::Open(db, options_.path, families, &families_, &db_);
    for (uint32_t id = 0; id < kFamilies && status.ok(); id++) {
      const auto wanted = FamilyOptions(options_, cache_, id);
      status = db_->SetOptions(
          families_[id],
          {{"write_buffer_size", std::to_string(wanted.write_buffer_size)},
           {"memtable_prefix_bloom_size_ratio", std::to_string(wanted.memtable_prefix_bloom_size_ratio)}});
    }
    if (status.IsCorruption()) status = lack;
  }
  if (!status.ok()) {
    db_ = nullptr;
    return status;
  }
  // Batches name a family by number and travel between nodes, so the numbers must be the same everywhere.
  for (uint32_t id = 0; id < kFamilies; id++) {
    if (families_[id]->GetID() == id) continue;
    return Status::Corruption("column family " + std::string(names[id]) + " has another number");
  }
  // The headers this file was compiled with and the library it runs with must agree on the options' layout.
  const rocksdb::Options seen = db_->GetOptions(families_[kData]);
  if (seen.comparator != Order() || seen.write_buffer_size != options_.write_buffer_bytes || !seen.paranoid_checks ||
      seen.max_total_wal_size != kLogBytesMax || seen.max_background_jobs != 2) {
    return Status::InvalidArgument("RocksDB's headers and library do not agree: rebuild the native engine");
  }
  folder_.HoldIdentity();
  files_->Opened(options_.path);
  CountMemory();
  files_->reserve()->Hold(in_memory_ + kReserve);  // where there is no room, the first write hears of it
  // The files of loads that a crash interrupted.
  std::vector<std::string> children;
  db_->GetEnv()->GetChildren(options_.path, &children);
  for (const std::string& child : children) {
    if (EndsWith(child, ".ingest")) unlink((options_.path + "/" + child).c_str());
  }
  return Status::OK();
}

Store::~Store() {
  for (auto* family : families_) {
    if (db_) db_->DestroyColumnFamilyHandle(family);
  }
  if (db_) {
    db_->FlushWAL(true);
    db_->Close();
    delete db_;
  }
}

void Store::CountMemory() {
  in_memory_ = 0;
  for (auto* family : families_) {
    uint64_t bytes = 0;
    // Without those that are in files and that somebody still reads.
    db_->GetIntProperty(family, rocksdb::DB::Properties::kCurSizeAllMemTables, &bytes);
    // A memtable's filter goes to no file. In a huge page it would make an empty one seem worth flushing.
    const rocksdb::Options options = db_->GetOptions(family);
    const uint64_t filter = options.memtable_prefix_bloom_size_ratio > 0 ? options.memtable_huge_page_size : 0;
    in_memory_ += bytes - std::min(bytes, filter);
  }
}

bool Store::IsCompacting() const {
  if (is_merging_) return true;
  if (files_->CompactionsWait()) return false;  // one that has failed counts as running for a while
  uint64_t running = 0;
  db_->GetIntProperty(rocksdb::DB::Properties::kNumRunningCompactions, &running);
  return running > 0;
}

// A group is written only when there is room for it in the log and, later, in a data file. On a full disk what is in memory
// is flushed first: that takes its room from the reserve, and the log's becomes free. Then a compaction is waited for: until it
// ends, what it writes lies beside what it replaces.
Status Store::MakeRoom(uint64_t bytes, bool makes_room) {
  const uint64_t least = makes_room ? kReserveToMakeRoom : kReserve / 2;
  if (background_->flushed.exchange(false)) CountMemory();
  const auto has_room = [&](uint64_t beside) { return files_->reserve()->Hold(in_memory_ + 2 * bytes + beside); };
  bool found = has_room(kReserve) || has_room(least);
  // By the clock: a look for room that fails takes long where the file system clears what it gives.
  const auto now = std::chrono::steady_clock::now;
  std::chrono::steady_clock::time_point until{};
  if (!found && in_memory_ > kReserve / 4 && Flush().ok()) {
    CountMemory();
    found = has_room(least);
    until = now() + kOldLogWait;
  }
  for (const auto latest = now() + kCompactionWait; !found;) {
    if (IsCompacting()) until = std::max(until, std::min(now() + kOldFilesWait, latest));
    if (now() >= until) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    found = has_room(least);
  }
  if (!found) return Status::NoSpace("no room for the log", "");
  in_memory_ += bytes;
  return Status::OK();
}

Status Store::WriteGroup(std::string* serialized, bool sync, bool has_range_deletes, const Terms& terms,
                         uint32_t* refusals) {
  std::lock_guard<std::mutex> lock(gate_);
  const Status status = WriteGroupNow(serialized, sync, has_range_deletes, terms);
  *refusals = refusals_;
  return status;
}

bool Store::WriteAtOnce(const Slice& serialized, bool sync) {
  std::unique_lock<std::mutex> lock(gate_, std::try_to_lock);
  if (!lock || !failure_.ok() || background_->lack != Lack::kNothing || background_->log_switched) return false;
  uint32_t entries;
  memcpy(&entries, serialized.data() + 8, sizeof entries);
  const uint64_t bytes = serialized.size() + entries * kEntryBytes;
  if (!files_->reserve()->Hold(in_memory_ + 2 * bytes + kReserve)) return false;
  std::string group = serialized.ToString();
  if (all_synced_ && !options_.no_sync) group.insert(kBatchHeaderBytes, kSyncedMark, sizeof kSyncedMark - 1);
  rocksdb::WriteBatch batch(std::move(group));
  const Status status = Write(&batch, sync && !options_.no_sync, true);
  if (status.ok()) {
    in_memory_ += bytes;
  } else if (!status.IsIncomplete()) {
    has_to_resume_ = true;
    Refuse(status).PermitUncheckedError();
  }
  return status.ok();
}

// RocksDB would sync first and then fill the memtable. Here the disk works meanwhile. Nobody reads at a commit's timestamp
// before its owner has been told, and after an fsync that fails nothing is written again.
Status Store::Write(rocksdb::WriteBatch* batch, bool sync, bool no_slowdown) {
  rocksdb::WriteOptions write;
  write.no_slowdown = no_slowdown;
  files_->BeginGroup(sync);
  gaps_.BeginWrite(*batch);
  Status status = db_->Write(write, batch);
  gaps_.EndWrite();
  stretches_->Forget(*batch);
  if (status.ok() && sync) status = db_->SyncWAL();
  if (status.ok()) all_synced_ = sync;
  return status;
}

Status Store::Refuse(const Status& why) {
  refusals_++;
  return failure_ = why;
}

Status Store::WriteGroupNow(std::string* serialized, bool sync, bool has_range_deletes, const Terms& terms) {
  const Lack lack = background_->lack;
  if (failure_.ok() && lack != Lack::kNothing) {
    has_to_resume_ = true;
    return Refuse(Status::NoSpace("the store's files could not be written", lack == Lack::kRoom ? "" : strerror(EMFILE)));
  }
  // Nothing of a group is written that finds no room for itself. Those behind it may build on it, until its owner knows.
  if (!failure_.ok() && !has_to_resume_ && terms.refusals_heard == refusals_) failure_ = Status::OK();
  if (!failure_.ok() && (has_to_resume_ || !terms.makes_room)) return failure_;
  uint32_t entries;
  memcpy(&entries, serialized->data() + 8, sizeof entries);
  const Status room = MakeRoom(serialized->size() + entries * kEntryBytes, terms.makes_room);
  if (!room.ok()) return failure_.ok() ? Refuse(room) : room;
  if (background_->log_switched.exchange(false)) sync = true;
  if (options_.no_sync) sync = false;
  // "All before me was synced": proof, for the next opening, that a bad record before this one is damage.
  if (all_synced_ && !options_.no_sync) serialized->insert(kBatchHeaderBytes, kSyncedMark, sizeof kSyncedMark - 1);
  rocksdb::WriteBatch batch(std::move(*serialized));
  EpochChange change(this, has_range_deletes);
  const Status status = Write(&batch, sync, files_->CompactionsWait());  // or it would wait for them
  if (status.IsIncomplete()) return Refuse(Status::NoSpace("no room to compact the store's files", ""));
  if (!status.ok()) {
    has_to_resume_ = true;
    return Refuse(status);
  }
  return status;
}

// RocksDB may wait here for a flush that nobody runs: an attempt that failed leaves flushes in its queue that it no longer
// counts, and those of the next attempt stand behind them. Each flush that is asked for beside it runs one more of them.
Status Store::ResumeDatabase() {
  std::mutex mutex;
  std::condition_variable ended;
  bool is_over = false;
  std::thread beside([&] {
    rocksdb::FlushOptions request;
    request.wait = false;
    request.allow_write_stall = true;
    std::unique_lock<std::mutex> lock(mutex);
    while (!ended.wait_for(lock, std::chrono::seconds(1), [&] { return is_over; })) {
      // Whether it succeeds, Resume tells.
      for (auto* family : families_) db_->Flush(request, family).PermitUncheckedError();
    }
  });
  const Status status = db_->Resume();
  {
    std::lock_guard<std::mutex> lock(mutex);
    is_over = true;
  }
  ended.notify_one();
  beside.join();
  return status;
}

Status Store::Resume(uint32_t refusals_heard) {
  {
    std::lock_guard<std::mutex> lock(gate_);
    if (failure_.ok()) return Status::OK();
    if (!failure_.IsNoSpace() || files_->SyncFailed()) return failure_;
    CountMemory();
    if (!files_->reserve()->Hold(in_memory_ + kReserveToGoOn)) return Status::NoSpace("no room for the log", "");
    if (!has_to_resume_ && refusals_heard != refusals_) return Status::NoSpace("writes have been refused since", "");
    if (!has_to_resume_) return failure_ = Status::OK();
  }
  background_->lack = Lack::kNothing;
  Status status = ResumeDatabase();
  if (status.ok()) status = Flush();
  // A memtable that holds something makes a new log begin when it is flushed. This says nothing, and is in no log.
  rocksdb::WriteOptions unlogged;
  unlogged.disableWAL = true;
  if (status.ok()) status = db_->Delete(unlogged, families_[kLocal], Slice());
  if (status.ok()) status = db_->Flush(rocksdb::FlushOptions(), families_[kLocal]);
  if (status.ok() && files_->LogFailed()) status = Status::IOError("no new log was begun");
  std::lock_guard<std::mutex> lock(gate_);
  if (status.ok()) {
    failure_ = Status::OK();
    has_to_resume_ = false;
    all_synced_ = true;
  } else if (!status.IsNoSpace()) {
    failure_ = status;
  }
  return status;
}

// Live files as hard links, the small ones as copies. Memtables are flushed while no group is written, so that all
// families end at the same write and no log has to be copied.
Status Store::Checkpoint(const std::string& to) {
  Status status = InPlace();
  if (status.ok()) status = Flush();  // most of the work, with writers running
  if (!status.ok()) return status;
  Reserve* reserve = files_->reserve();  // for folders, links and small files; copies of data files would drain it
  const std::string parent = to.substr(0, to.rfind('/') + 1);
  if (!parent.empty() && WithRoom(reserve, [&] { return mkdir(parent.c_str(), 0700); }) != 0 && errno != EEXIST) {
    return Errno(parent);
  }
  if (WithRoom(reserve, [&] { return mkdir(to.c_str(), 0755); }) != 0) return Errno(to);
  std::vector<std::string> files;
  uint64_t manifest_bytes = 0;
  status = db_->DisableFileDeletions();
  if (!status.ok()) return status;
  {
    std::lock_guard<std::mutex> lock(gate_);
    status = db_->GetLiveFiles(files, &manifest_bytes, true);
  }
  for (const std::string& file : files) {
    if (!status.ok()) break;
    const std::string source = path() + file, target = to + file;
    if (EndsWith(file, ".sst")) {
      if (WithRoom(reserve, [&] { return link(source.c_str(), target.c_str()); }) == 0) continue;
      status = HasNoLinks(errno) ? CopyFile(source, target, UINT64_MAX, nullptr) : Errno(target);
    } else {
      status = CopyFile(source, target, file.find("MANIFEST") == std::string::npos ? UINT64_MAX : manifest_bytes, reserve);
    }
  }
  db_->EnableFileDeletions(false);
  if (status.ok()) status = InPlace();
  return status.ok() ? SyncFolder(to) : status;
}

Status Store::Ingest(const std::vector<std::string>& files) {
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  options.write_global_seqno = false;
  std::lock_guard<std::mutex> lock(gate_);
  if (!failure_.ok()) return failure_;
  EpochChange change(this, true);
  const Status status = db_->IngestExternalFile(families_[kData], files, options);
  stretches_->ForgetAll();
  return status;
}

void Store::ReturnMemory() {
#ifdef __GLIBC__
  malloc_trim(0);
#endif
}

uint32_t Store::WritingProgress() const { return files_->progress(); }

Status Store::Flush() { return db_->Flush(rocksdb::FlushOptions(), families_); }

Status Store::Compact() {
  std::lock_guard<std::mutex> lock(compacting_);
  Status status = Flush();
  files_->BeginMakingRoom(kReserve / 2, false);
  for (auto* family : families_) {
    rocksdb::CompactRangeOptions options;
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
    if (status.ok()) status = db_->CompactRange(options, family, nullptr, nullptr);
  }
  files_->EndMakingRoom();
  return status;
}

// RocksDB's own compactions stand still meanwhile: CompactFiles does not look whether one of them is about to write there.
class Store::OwnCompactions {
 public:
  explicit OwnCompactions(Store* store) : store_(store), status_(Set("true")) {}
  ~OwnCompactions() { Set("false").PermitUncheckedError(); }

  // Whether those that were running have ended.
  bool Ended() const {
    for (int i = 0; status_.ok() && i < kRewriteWaits && !store_->must_end_; i++) {
      if (!IsRunning()) return true;
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return false;
  }

 private:
  static constexpr int kRewriteWaits = 1000;

  Status Set(const char* is_disabled) {
    return store_->db_->SetOptions(store_->families_[kData], {{"disable_auto_compactions", is_disabled}});
  }
  bool IsRunning() const {
    rocksdb::ColumnFamilyMetaData data;
    store_->db_->GetColumnFamilyMetaData(store_->families_[kData], &data);
    for (const auto& level : data.levels) {
      for (const auto& file : level.files) {
        if (file.being_compacted) return true;
      }
    }
    return false;
  }

  Store* store_;
  Status status_;
};

// The files that have to be written anew for the user keys from `from` to `to`, and their size. From each level down, all go
// along that overlap those above: after a flush of many tables' changes that may be the whole store.
uint64_t Store::FilesOf(const Slice& from, const Slice& to, std::vector<std::string>* names) {
  rocksdb::ColumnFamilyMetaData data;
  db_->GetColumnFamilyMetaData(families_[kData], &data);
  std::string first = from.ToString(), last = to.ToString();
  uint64_t bytes = 0;
  for (const auto& level : data.levels) {
    const Slice above_first = first, above_last = last;
    std::string level_first = first, level_last = last;
    bool takes_rest = false;
    for (const auto& file : level.files) {
      const Slice smallest = UserKey(file.smallestkey), largest = UserKey(file.largestkey);
      if (!takes_rest && (smallest.compare(above_last) > 0 || largest.compare(above_first) < 0)) continue;
      takes_rest = level.level == 0;  // the newest come first, and none may stay above what is older
      if (smallest.compare(level_first) < 0) level_first = smallest.ToString();
      if (largest.compare(level_last) > 0) level_last = largest.ToString();
      names->push_back(file.name);
      bytes += file.size;
    }
    first = std::move(level_first);
    last = std::move(level_last);
  }
  return bytes;
}

uint64_t Store::BytesOf(const Slice& from, const Slice& to, bool with_memory) const {
  std::string first, last;
  SetStoredKey(&first, from, kNewest);
  SetStoredKey(&last, to, kNewest);
  const rocksdb::Range range(first, last);
  rocksdb::SizeApproximationOptions options;
  options.include_memtabtles = with_memory;
  uint64_t bytes = 0;
  db_->GetApproximateSizes(options, families_[kData], &range, 1, &bytes);
  return bytes;
}

// Whether a memtable holds a version of a user key in [from, to), or several purges.
bool Store::IsInMemory(const Slice& from, const Slice& to) const {
  std::string first, last;
  SetStoredKey(&first, from, kNewest);
  SetStoredKey(&last, to, kNewest);
  const Slice end = last;
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kMemtableTier;
  options.total_order_seek = true;
  options.iterate_upper_bound = &end;
  options.max_skippable_internal_keys = 1;  // purges then end the seek as incomplete
  const std::unique_ptr<rocksdb::Iterator> versions(db_->NewIterator(options, families_[kData]));
  versions->Seek(first);
  return versions->Valid() || !versions->status().ok();
}

uint64_t Store::FreeBytes() const {
  struct statvfs disk;
  return statvfs(path().c_str(), &disk) == 0 ? disk.f_bavail * uint64_t{disk.f_frsize} : 0;
}

// From the first to the last line of a rewriting: it can be told to end.
class Store::Rewriting {
 public:
  explicit Rewriting(Store* store) : store_(store), others_(store->compacting_) { Set(true); }
  ~Rewriting() { Set(false); }

 private:
  void Set(bool is_rewriting) {
    std::lock_guard<std::mutex> lock(store_->rewriting_gate_);
    store_->is_rewriting_ = is_rewriting;
    if (store_->must_end_.exchange(false)) store_->db_->EnableManualCompaction();
  }
  Store* store_;
  std::lock_guard<std::mutex> others_;
};

void Store::EndRewriting() {
  std::lock_guard<std::mutex> lock(rewriting_gate_);
  if (is_rewriting_ && !must_end_.exchange(true)) db_->DisableManualCompaction();
}

Status Store::FindEdges(Garbage* garbage) {
  rocksdb::ColumnFamilyMetaData data;
  db_->GetColumnFamilyMetaData(families_[kData], &data);
  auto& edges = garbage->edges;
  edges.push_back({std::string(kSuffixBytes, '\0')});
  for (const auto& level : data.levels) {
    for (const auto& file : level.files) {
      for (const std::string& stored : {file.smallestkey, file.largestkey}) {
        if (garbage->Holds(UserKey(stored))) edges.push_back({stored});
      }
    }
  }
  std::sort(edges.begin(), edges.end(), [](const auto& a, const auto& b) { return CompareStored(a.stored, b.stored) < 0; });
  if (garbage->is_all) return Status::OK();
  std::string seen, oldest;
  for (Garbage::Edge& edge : edges) {
    SetStoredKey(&seen, UserKey(edge.stored), garbage->oldest_reader);
    SetStoredKey(&oldest, UserKey(edge.stored), kOldest);
    const Slice end = oldest;
    rocksdb::ReadOptions options;
    options.total_order_seek = true;
    options.iterate_upper_bound = &end;
    const std::unique_ptr<rocksdb::Iterator> versions(db_->NewIterator(options, families_[kData]));
    versions->Seek(seen);
    if (!versions->status().ok()) return versions->status();
    if (versions->Valid()) edge.seen_at = TimestampOf(versions->key());
  }
  // That may rest on purges that came meanwhile, and which a loss of power would take back.
  return IsInMemory(garbage->from, garbage->to) ? db_->Flush(rocksdb::FlushOptions(), families_[kData]) : Status::OK();
}

// Writes the files anew that hold the span of `garbage`, of which about `share` is left then. Not done when they are too large
// or the disk has no room for what is left. On a full disk a little of the reserve helps: it comes back with what goes.
Status Store::WriteAnew(Garbage* garbage, double share, bool* is_done) {
  const uint64_t bytes_max = kRewrittenBuffersMax * options_.write_buffer_bytes;
  std::vector<std::string> files;
  if (FilesOf(garbage->from, garbage->to, &files) > bytes_max) return Status::OK();
  OwnCompactions others(this);
  if (!others.Ended()) return Status::OK();
  files.clear();
  const uint64_t bytes = FilesOf(garbage->from, garbage->to, &files);
  const uint64_t inside = std::min(bytes, BytesOf(garbage->from, garbage->to, false));
  const uint64_t left = bytes - inside + static_cast<uint64_t>(share * inside);
  const uint64_t needed = left + left / 8 + kReserve / 16, free = FreeBytes();
  const bool is_tight = free < 2 * bytes;
  if (bytes > bytes_max || (is_tight && needed > free + kReserve / 2)) return Status::OK();
  Status status = FindEdges(garbage);
  if (status.ok() && !files.empty()) {
    rocksdb::CompactionOptions options;
    options.compression = rocksdb::kDisableCompressionOption;  // as the family has it
    options.output_file_size_limit = data_options_.target_file_size_base;
    // Where nothing stays, each thread would go on to the end of the span.
    options.max_subcompactions = is_tight || share == 0 || std::thread::hardware_concurrency() < 2 ? 1 : kRewritersMax;
    FiltersOf(data_options_).Set(garbage);
    // The old files' last reader has them deleted in the background: that takes a sixth of the time, and only a full disk waits for it.
    rocksdb::ReadOptions reading;
    reading.background_purge_on_iterator_cleanup = true;
    const bool needs_room = is_tight || garbage->is_all;
    const std::unique_ptr<rocksdb::Iterator> last(needs_room ? nullptr : db_->NewIterator(reading, families_[kData]));
    files_->BeginMakingRoom(kReserve / 2, is_tight);
    is_merging_ = true;
    status = db_->CompactFiles(options, families_[kData], files, db_->NumberLevels(families_[kData]) - 1);
    is_merging_ = false;
    files_->EndMakingRoom();
    FiltersOf(data_options_).Set(nullptr);
  }
  *is_done = status.ok();
  return status.IsManualCompactionPaused() || status.IsNoSpace() ? Status::OK() : status;
}

// Whether the span is a fair part of the files that would be written anew with it, those are few anyway, or room is short.
bool Store::IsWorthWriting(const Slice& from, const Slice& to, uint64_t few_bytes) {
  std::vector<std::string> files;
  const uint64_t bytes = FilesOf(from, to, &files);
  return bytes < few_bytes || BytesOf(from, to, false) > bytes / 8 || FreeBytes() < 2 * bytes;
}

// Kept iterators still have the files from before.
void Store::LetOldFilesGo() {
  std::lock_guard<std::mutex> lock(gate_);
  EpochChange change(this, true);
}

Status Store::Rewrite(const std::string& from, const std::string& to, uint64_t oldest_reader, double share,
                      int64_t* removed) {
  *removed = -1;
  Rewriting rewriting(this);
  // What the oldest reader sees is in files after this. A needless flush would tie other tables' files to those of the span.
  Status status = IsInMemory(from, to) ? db_->Flush(rocksdb::FlushOptions(), families_[kData]) : Status::OK();
  Garbage garbage{from, to, oldest_reader};
  bool is_done = false;
  if (status.ok() && IsWorthWriting(from, to, options_.write_buffer_bytes / 4))
    status = WriteAnew(&garbage, share, &is_done);
  if (!is_done) return status;
  *removed = garbage.Removed();
  LetOldFilesGo();
  return status;
}

// Where the span's files are tied to many others by those above them: each file that it has a fair part of is written anew in its
// place. What lies under it in other files comes to light, which nobody reads either.
Status Store::CutOut(Garbage* garbage) {
  // Or a file could move down meanwhile, and be written back over those that have taken its place.
  OwnCompactions others(this);
  if (!others.Ended()) return Status::OK();
  rocksdb::ColumnFamilyMetaData data;
  db_->GetColumnFamilyMetaData(families_[kData], &data);
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // as the family has it
  options.max_subcompactions = 1;
  for (const auto& level : data.levels) {
    for (const auto& file : level.files) {
      const Slice smallest = UserKey(file.smallestkey), largest = UserKey(file.largestkey);
      const Slice first = smallest.compare(garbage->from) > 0 ? smallest : garbage->from;
      const Slice last = largest.compare(garbage->to) < 0 ? largest : garbage->to;
      if (level.level == 0 || must_end_ || first.compare(last) > 0) continue;
      if (BytesOf(first, last, false) < BytesOf(smallest, largest, false) / 8 || FreeBytes() < 2 * file.size) continue;
      FiltersOf(data_options_).Set(garbage);
      const Status status = db_->CompactFiles(options, families_[kData], {file.name}, level.level);
      FiltersOf(data_options_).Set(nullptr);
      // It has gone along with a neighbour.
      const bool is_taken = status.IsAborted() || status.IsInvalidArgument();
      if (!status.ok() && !is_taken && !status.IsManualCompactionPaused()) return status;
    }
  }
  return Status::OK();
}

// Whether one has found no room. RocksDB sleeps for a second before it deletes what that one has written.
bool Store::AwaitFailedCompactions() {
  if (!files_->CompactionsWait() && FreeBytes() >= kReserve) return false;
  for (int i = 0; i < kFailedCompactionWaits && !must_end_; i++) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  return !must_end_;
}

Status Store::Discard(const std::string& from, const std::string& to) {
  Rewriting rewriting(this);
  std::string first, last;
  SetStoredKey(&first, from, kNewest);
  SetStoredKey(&last, to, kNewest);
  const Slice begin = first, end = last;
  const rocksdb::RangePtr range(&begin, &end);
  Status status = rocksdb::DeleteFilesInRanges(db_, families_[kData], &range, 1, false);
  if (status.ok() && BytesOf(from, to, true) >= kDiscardedMin) {
    status = Flush();
    Garbage garbage{from, to, kNewest, true};
    bool is_done = false;
    if (status.ok() && IsWorthWriting(from, to, 0)) status = WriteAnew(&garbage, 0, &is_done);
    // The flush may have started a compaction that filled the disk. Once it has failed, no other one writes.
    if (status.ok() && !is_done && AwaitFailedCompactions()) status = WriteAnew(&garbage, 0, &is_done);
    if (status.ok() && !is_done) status = CutOut(&garbage);
  }
  LetOldFilesGo();
  std::lock_guard<std::mutex> lock(gate_);
  CountMemory();
  files_->reserve()->HoldOnly(in_memory_ + kReserve);
  return status.IsNoSpace() ? Status::OK() : status;
}

std::string Store::ScratchFile() {
  return path() + "/" + std::to_string(getpid()) + "-" + std::to_string(scratch_files_.fetch_add(1)) + ".ingest";
}

}  // namespace alopex

#include "writer.h"

#include <algorithm>
#include <cstring>

#include "log_check.h"

namespace alopex {

namespace {
constexpr size_t kGroupBytes = size_t{8} << 20;      // of one write; a larger batch is a group of its own
constexpr size_t kWakeBytes = size_t{256} << 10;     // queued bytes that wake the thread at once
constexpr size_t kMarkBytesMax = 64;
constexpr size_t kKeptCapacity = size_t{4} << 20;    // memory the queue keeps between bursts
constexpr size_t kHereBytes = size_t{16} << 10;      // of a batch that its owner may write
constexpr std::chrono::milliseconds kQuickSync{2};
constexpr std::chrono::milliseconds kStalledSync{10};  // one below it is forgiven, after twice kQuickSyncs quick ones
constexpr uint32_t kQuickSyncs = 16;                 // in a row, before an owner may wait for one
}  // namespace

bool Writer::Queue(const Slice& serialized, bool sync, bool has_range_deletes, bool lent, const Terms& terms) {
  uint32_t operations;
  memcpy(&operations, serialized.data() + 8, 4);
  const auto size = static_cast<uint32_t>(serialized.size() - kBatchHeaderBytes);
  bool sleeps;
  size_t queued;
  {
    std::lock_guard<std::mutex> lock(mutex_);
    if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
    const char* const from = serialized.data() + kBatchHeaderBytes;
    if (!lent) bytes_.append(from, size);
    pending_.push_back({size, operations, sync, has_range_deletes, lent ? from : nullptr, terms});
    sleeps = !awake_;
    queued = lent ? kWakeBytes : bytes_.size();
  }
  if (sleeps && queued >= kWakeBytes) {
    Wake();
    return false;
  }
  return sleeps;
}

void Writer::Wake() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    awake_ = true;
  }
  wake_.notify_one();
}

bool Writer::WriteHere() {
  // The thread sleeps until this owner wakes it, so nobody waits for the lock.
  std::lock_guard<std::mutex> lock(mutex_);
  if (awake_ || pending_.size() != 1 || quick_syncs_ < kQuickSyncs) return false;
  const Pending& only = pending_.front();
  if (only.lent || only.has_range_deletes || only.bytes > kHereBytes) return false;
  std::string group(kBatchHeaderBytes, '\0');
  memcpy(&group[8], &only.operations, 4);
  group += bytes_;
  const auto began = std::chrono::steady_clock::now();
  if (!store_->WriteAtOnce(group, only.sync)) return false;
  if (only.sync) NoteSync(began);
  pending_.clear();
  bytes_.clear();
  return true;
}

void Writer::NoteSync(std::chrono::steady_clock::time_point began) {
  const auto took = std::chrono::steady_clock::now() - began;
  if (took < kQuickSync) quick_syncs_ = std::min(quick_syncs_ + 1, 2 * kQuickSyncs);
  else quick_syncs_ = took < kStalledSync && quick_syncs_ == 2 * kQuickSyncs ? kQuickSyncs : 0;
}

void Writer::Stop() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    stop_ = true;
    awake_ = true;
    if (stopped_ || !thread_.joinable()) return;
    stopped_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

uint32_t Writer::Take(std::string* group, bool* sync, bool* has_range_deletes, Slice* lent, Terms* terms) {
  *terms = pending_.front().terms;
  uint32_t batches = 0, operations = 0;
  size_t size = 0;
  for (const Pending& next : pending_) {
    if (batches > 0 && (next.lent || !lent->empty() || size + next.bytes > kGroupBytes)) break;
    if (next.terms != *terms) break;
    if (next.lent) *lent = Slice(next.lent, next.bytes);
    batches++;
    size += next.bytes;
    operations += next.operations;
    *sync |= next.sync;
    *has_range_deletes |= next.has_range_deletes;
  }
  group->assign(kBatchHeaderBytes, '\0');
  memcpy(&(*group)[8], &operations, 4);
  pending_.erase(pending_.begin(), pending_.begin() + batches);
  if (!lent->empty()) return batches;
  group->append(bytes_, 0, size);
  bytes_.erase(0, size);
  if (bytes_.empty() && bytes_.capacity() > kKeptCapacity) bytes_.shrink_to_fit();
  return batches;
}

void Writer::Run() {
  std::string group;
  for (;;) {
    bool sync = false, has_range_deletes = false;
    uint32_t batches;
    Slice lent;
    Terms terms;
    {
      std::unique_lock<std::mutex> lock(mutex_);
      if (pending_.empty() && !stop_) awake_ = false;
      wake_.wait(lock, [this] { return awake_; });
      if (pending_.empty()) {
        if (stop_) return;
        continue;
      }
      batches = Take(&group, &sync, &has_range_deletes, &lent, &terms);
    }
    if (!lent.empty()) {
      // With room for what the store puts before them.
      group.reserve(group.size() + lent.size() + kMarkBytesMax);
      group.append(lent.data(), lent.size());
    }
    uint32_t refusals;
    const auto began = std::chrono::steady_clock::now();
    const Status status = store_->WriteGroup(&group, sync, has_range_deletes, terms, &refusals);
    if (sync) NoteSync(began);
    done_(batches, status, refusals);
    group.clear();
  }
}

}  // namespace alopex

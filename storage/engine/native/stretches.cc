#include "stretches.h"

#include <algorithm>

#include "keys.h"
#include "store.h"

namespace alopex {

namespace {

constexpr size_t kWatchesMax = 32;       // each written key is compared with all of them
constexpr size_t kWrittenMax = 8192;     // keys that a watch remembers
constexpr size_t kUnfitMax = 16;         // parts of a stretch: seeking more takes longer than reading all of it
constexpr size_t kBookkeepingBytes = 320;  // of a stretch
constexpr uint32_t kKeysAtOnce = 256;    // of a batch, before readers have their turn
constexpr size_t kSteps = 32;            // in which the block cache gives up its quarter
// Only what has been unused for so long makes room: scans that go round in more than there is room for would else find nothing.
constexpr auto kUnused = std::chrono::seconds(10);
constexpr auto kForgotten = std::chrono::seconds(60);

size_t BytesOf(const Stretch& stretch) {
  return kBookkeepingBytes + stretch.from.size() + stretch.to.size() + stretch.values.size() + stretch.keys.size() +
         stretch.parts.size() * sizeof(Stretch::Part);
}

std::string_view UserView(const Slice& stored) { return {stored.data(), UserKey(stored).size()}; }

}  // namespace

std::string_view Stretch::FirstKey(size_t part) const {
  if (part == parts.size()) return to;
  const size_t end = part + 1 < parts.size() ? parts[part + 1].key_at : keys.size();
  return {keys.data() + parts[part].key_at, end - parts[part].key_at};
}

size_t Stretch::PartOf(std::string_view key) const {
  const auto has_begun = [&](const Part& part) { return FirstKey(&part - parts.data()) <= key; };
  return std::partition_point(parts.begin(), parts.end(), has_begun) - parts.begin() - 1;
}

Parts Stretch::NewerThan(uint64_t at) const {
  Parts newer;
  for (size_t part = 0; part < parts.size(); part++) newer[part] = parts[part].newest > at;
  return newer;
}

bool Stretches::BeginWatch(Watch* watch) {
  watch->written.clear();
  watch->is_lost = false;
  std::lock_guard<std::mutex> lock(mutex_);
  if (watches_.size() == kWatchesMax) return false;
  watches_.push_back(watch);
  Settle();
  // With the one in Forget: the writer sees the watch, or the iterator sees the write.
  std::atomic_thread_fence(std::memory_order_seq_cst);
  return true;
}

void Stretches::EndWatch(Watch* watch) {
  std::lock_guard<std::mutex> lock(mutex_);
  watches_.erase(std::find(watches_.begin(), watches_.end(), watch));
  Settle();
}

std::shared_ptr<const Stretch> Stretches::Find(const std::string& from, const std::string& to, uint32_t width,
                                               uint64_t at, Parts* unfit, std::string* border) {
  std::lock_guard<std::mutex> lock(mutex_);
  const auto next = index_.upper_bound(from);
  if (next == index_.end()) {
    *border = to;
    return nullptr;
  }
  Kept& kept = *next->second;
  const Stretch& stretch = *kept.stretch;
  *border = std::min(to, stretch.from > from ? stretch.from : stretch.to);
  if (stretch.from != from || stretch.to > to || stretch.width < width) return nullptr;
  *unfit = kept.newest > at ? kept.stale | stretch.NewerThan(at) : kept.stale;
  if (unfit->count() > kUnfitMax) return nullptr;
  kept.used = Clock::now();
  ages_.splice(ages_.end(), ages_, next->second);
  return kept.stretch;
}

void Stretches::Keep(std::shared_ptr<const Stretch> seen, uint64_t at, const Watch& watch) {
  const Stretch& stretch = *seen;
  Parts stale = stretch.NewerThan(at);  // the reader has passed over their newest versions
  std::lock_guard<std::mutex> lock(mutex_);
  if (watch.is_lost) return;
  for (auto key = watch.written.lower_bound(stretch.from); key != watch.written.end() && *key < stretch.to; ++key) {
    stale.set(stretch.PartOf(*key));
  }
  if (stale.count() > kUnfitMax) return;
  for (auto other = index_.upper_bound(stretch.from); other != index_.end(); other = Remove(other)) {
    const Kept& there = *other->second;
    if (there.stretch->from >= stretch.to) break;
    if (there.stretch->width >= stretch.width && there.stale.count() <= stale.count()) return Settle();
  }
  const auto now = Clock::now();
  const auto has_room = [&] { return bytes_ + BytesOf(stretch) <= bytes_max_; };
  while (!has_room() && !ages_.empty() && now - ages_.front().used > kUnused) {
    Remove(index_.find(ages_.front().stretch->to));
  }
  if (has_room()) {
    uint64_t newest = 0;
    for (const Stretch::Part& part : stretch.parts) newest = std::max(newest, part.newest);
    ages_.push_back({std::move(seen), stale, newest, now});
    index_.emplace(ages_.back().stretch->to, std::prev(ages_.end()));
    bytes_ += BytesOf(stretch);
    if (bytes_ + blocks_->GetCapacity() > shared_bytes_) ResizeBlocks();
  }
  Settle();
}

void Stretches::Align(std::vector<std::string>* keys) {
  std::lock_guard<std::mutex> lock(mutex_);
  for (std::string& key : *keys) {
    const auto next = index_.upper_bound(key);
    if (next != index_.end() && next->second->stretch->from < key) key = next->first;
  }
}

class Stretches::Forgetter final : public rocksdb::WriteBatch::Handler {
 public:
  explicit Forgetter(Stretches* stretches) : stretches_(stretches), lock_(stretches->mutex_) {}
  ~Forgetter() override { stretches_->Settle(); }

  Status PutCF(uint32_t family, const Slice& key, const Slice&) override { return DeleteCF(family, key); }
  Status SingleDeleteCF(uint32_t family, const Slice& key) override { return DeleteCF(family, key); }
  Status DeleteCF(uint32_t family, const Slice& key) override {
    if (family == kData) stretches_->ForgetKey(UserView(key));
    if (++keys_ % kKeysAtOnce == 0) {
      lock_.unlock();
      lock_.lock();
    }
    return Status::OK();
  }
  Status DeleteRangeCF(uint32_t family, const Slice& from, const Slice& to) override {
    if (family == kData) stretches_->ForgetSpan(UserView(from), UserView(to));
    return Status::OK();
  }

 private:
  Stretches* stretches_;
  std::unique_lock<std::mutex> lock_;
  uint32_t keys_ = 0;
};

void Stretches::Forget(const rocksdb::WriteBatch& written) {
  std::atomic_thread_fence(std::memory_order_seq_cst);
  if (!is_in_use_) return;
  const bool is_understood = [&] {
    Forgetter forgetter(this);
    return written.Iterate(&forgetter).ok();
  }();
  if (!is_understood) ForgetAll();
}

void Stretches::ForgetAll() {
  std::lock_guard<std::mutex> lock(mutex_);
  for (Watch* watch : watches_) watch->is_lost = true;
  while (!index_.empty()) Remove(index_.begin());
  Settle();
}

void Stretches::ForgetUnused() {
  std::lock_guard<std::mutex> lock(mutex_);
  const auto now = Clock::now();
  while (!ages_.empty() && now - ages_.front().used > kForgotten) Remove(index_.find(ages_.front().stretch->to));
  Settle();
  ResizeBlocks();
}

// In steps, for it takes all of the cache's locks. Writers leave it to ForgetUnused.
void Stretches::ResizeBlocks() {
  const size_t step = bytes_max_ / kSteps + 1;
  const size_t capacity = shared_bytes_ - std::min(bytes_max_, (bytes_ + step - 1) / step * step);
  if (capacity != blocks_->GetCapacity()) blocks_->SetCapacity(capacity);
}

void Stretches::ForgetKey(std::string_view key) {
  for (Watch* watch : watches_) {
    if (watch->is_lost || key < watch->from || key >= watch->to) continue;
    watch->written.emplace(key);
    watch->is_lost = watch->written.size() > kWrittenMax;
  }
  if (index_.empty() || key >= index_.rbegin()->first) return;
  const auto next = index_.upper_bound(key);
  Kept& kept = *next->second;
  if (kept.stretch->from <= key && kept.stale.set(kept.stretch->PartOf(key)).count() > kUnfitMax) Remove(next);
}

void Stretches::ForgetSpan(std::string_view from, std::string_view to) {
  for (Watch* watch : watches_) watch->is_lost |= from < watch->to && watch->from < to;
  for (auto next = index_.upper_bound(from); next != index_.end() && next->second->stretch->from < to;) next = Remove(next);
}

Stretches::Index::iterator Stretches::Remove(Index::iterator place) {
  const auto kept = place->second;
  const auto next = index_.erase(place);
  bytes_ -= BytesOf(*kept->stretch);
  ages_.erase(kept);
  return next;
}

}  // namespace alopex

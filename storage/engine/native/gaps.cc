#include "gaps.h"

#include "cursor.h"

namespace alopex {

namespace {

// Entries that RocksDB steps over before it stops. More than it spends on one stored key, so each stop is further on.
constexpr uint64_t kEntriesOfStop = 32;
constexpr uint32_t kStopsMin = 2;      // a shorter gap is not worth keeping
constexpr uint32_t kStopsUntold = 64;  // a long one is told in parts: a write may come before its end
constexpr size_t kGapsMax = 8192;

class LeapingIterator final : public rocksdb::Iterator {
 public:
  LeapingIterator(Store* store, const rocksdb::ReadOptions& options)
      : store_(store),
        end_(options.iterate_upper_bound),
        sequence_(store->db()->GetLatestSequenceNumber()),
        inner_(store->db()->NewIterator(options, store->family(kData))) {}

  bool Valid() const override { return is_valid_; }
  Slice key() const override { return inner_->key(); }
  Slice value() const override { return inner_->value(); }
  Status status() const override { return is_valid_ ? Status::OK() : status_; }

  void Seek(const Slice& key) override {
    inner_->Seek(key);
    Arrive();
  }
  void Next() override {
    inner_->Next();
    Arrive();
  }
  Status Refresh() override {
    sequence_ = store_->db()->GetLatestSequenceNumber();
    is_valid_ = false;
    return inner_->Refresh();
  }

  void SeekToFirst() override { Refuse(); }
  void SeekToLast() override { Refuse(); }
  void SeekForPrev(const Slice&) override { Refuse(); }
  void Prev() override { Refuse(); }

 private:
  void Arrive() {
    if (HasStopped()) Leap();
  }

  bool HasStopped() {
    is_valid_ = inner_->Valid();
    return !is_valid_ && (status_ = inner_->status()).IsIncomplete();
  }

  // Nothing lies before the key of a stop; that key itself is still to be looked at.
  void Leap() {
    Gaps* const gaps = store_->gaps();
    const Gaps::View view{std::stoull(Property("rocksdb.iterator.super-version-number")), sequence_};
    const std::string from = Property("rocksdb.iterator.internal-key");
    std::string at = from;
    uint32_t stops = 0;
    bool has_leapt = false, may_tell = true;
    for (;;) {
      has_leapt |= gaps->Pass(view, &at);
      if (CompareStored(at, *end_) >= 0) {
        status_ = Status::OK();
        break;
      }
      inner_->Seek(at);
      if (!HasStopped()) break;
      at = Property("rocksdb.iterator.internal-key");
      if (++stops % kStopsUntold == 0 && may_tell) may_tell = gaps->Learn(*store_, view, from, at);
    }
    if (may_tell && stops + has_leapt >= kStopsMin) gaps->Learn(*store_, view, from, at);
  }

  std::string Property(const char* name) const {
    std::string value;
    inner_->GetProperty(name, &value).PermitUncheckedError();  // it knows both that are asked for
    return value;
  }

  void Refuse() {
    is_valid_ = false;
    status_ = Status::NotSupported("this iterator only seeks and goes forward");
  }

  Store* const store_;
  const Slice* const end_;
  uint64_t sequence_;  // read before the inner one takes its own
  const std::unique_ptr<rocksdb::Iterator> inner_;
  bool is_valid_ = false;
  Status status_;
};

}  // namespace

std::unique_ptr<rocksdb::Iterator> NewLeapingIterator(Store* store, rocksdb::ReadOptions options) {
  options.max_skippable_internal_keys = kEntriesOfStop;
  return std::make_unique<LeapingIterator>(store, options);
}

class Gaps::Cutter final : public rocksdb::WriteBatch::Handler {
 public:
  explicit Cutter(Gaps* gaps) : gaps_(gaps) {}
  Status PutCF(uint32_t family, const Slice& key, const Slice&) override {
    if (family == kData) gaps_->Cut(key);
    return Status::OK();
  }
  Status DeleteCF(uint32_t, const Slice&) override { return Status::OK(); }
  Status SingleDeleteCF(uint32_t, const Slice&) override { return Status::OK(); }
  Status DeleteRangeCF(uint32_t, const Slice&, const Slice&) override { return Status::OK(); }

 private:
  Gaps* gaps_;
};

void Gaps::BeginWrite(const rocksdb::WriteBatch& batch) {
  std::lock_guard<std::mutex> lock(mutex_);
  is_writing_ = true;
  Cutter cutter(this);
  if (!gaps_.empty() && !batch.Iterate(&cutter).ok()) gaps_.clear();
}

void Gaps::EndWrite() {
  std::lock_guard<std::mutex> lock(mutex_);
  is_writing_ = false;
}

bool Gaps::Pass(const View& view, std::string* key) {
  std::lock_guard<std::mutex> lock(mutex_);
  const auto gap = view.files == files_ ? Around(*key) : gaps_.end();
  if (gap == gaps_.end() || gap->second.since > view.sequence) return false;
  *key = gap->second.to;
  return true;
}

bool Gaps::Learn(const Store& store, const View& view, std::string from, std::string to) {
  // An iterator that was made while the files changed may have newer ones than it says.
  if (view.files != SuperVersion(store, kData)) return false;
  std::lock_guard<std::mutex> lock(mutex_);
  if (is_writing_ || view.sequence != store.db()->GetLatestSequenceNumber() || view.files < files_) return false;
  if (view.files > files_) gaps_.clear();
  files_ = view.files;
  if (const auto first = Around(from); first != gaps_.end()) from = first->first;
  for (auto gap = gaps_.lower_bound(from); gap != gaps_.end() && CompareStored(gap->first, to) <= 0; gap = gaps_.erase(gap)) {
    if (CompareStored(gap->second.to, to) > 0) to = gap->second.to;
  }
  Add(std::move(from), {std::move(to), view.sequence});
  return true;
}

Gaps::Index::iterator Gaps::Around(const Slice& key) {
  auto gap = gaps_.upper_bound(key);
  return gap != gaps_.begin() && CompareStored(key, (--gap)->second.to) < 0 ? gap : gaps_.end();
}

void Gaps::Cut(const Slice& key) {
  const auto around = Around(key);
  if (around == gaps_.end()) return;
  auto gap = gaps_.extract(around);
  Add(std::move(gap.key()), {key.ToString(), gap.mapped().since});
  if (TimestampOf(key) == kOldest) return;
  std::string next;
  SetStoredKey(&next, UserKey(key), TimestampOf(key) - 1);
  Add(std::move(next), std::move(gap.mapped()));
}

void Gaps::Add(std::string from, Gap gap) {
  if (gaps_.size() == kGapsMax) gaps_.clear();
  if (CompareStored(from, gap.to) < 0) gaps_.emplace(std::move(from), std::move(gap));
}

}  // namespace alopex

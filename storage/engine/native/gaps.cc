#include "gaps.h"

#include <utility>

#include "cursor.h"

namespace alopex {

namespace {

// Entries that RocksDB steps over before it stops. More than it spends on one stored key, so each stop is further on.
constexpr uint64_t kEntriesOfStop = 32;
constexpr uint32_t kStopsMin = 2;      // a shorter gap is not worth keeping
constexpr uint32_t kStopsUntold = 64;  // a long one is told in parts: a write may come before its end
constexpr uint32_t kStopsOfRest = 1024;
constexpr size_t kGapsMax = 8192;

// The next stored key that there can be.
std::string After(const Slice& stored) {
  std::string user = UserKey(stored).ToString(), next;
  const uint64_t timestamp = TimestampOf(stored);
  if (timestamp == kOldest) user += '\0';
  SetStoredKey(&next, user, timestamp == kOldest ? kNewest : timestamp - 1);
  return next;
}

class LeapingIterator final : public rocksdb::Iterator {
 public:
  LeapingIterator(Store* store, const rocksdb::ReadOptions& options, Rest* rest)
      : store_(store),
        rest_(rest),
        begin_(options.iterate_lower_bound),
        end_(options.iterate_upper_bound),
        sees_all_files_(!options.table_filter),
        sequence_(store->db()->GetLatestSequenceNumber()),
        inner_(store->db()->NewIterator(options, store->family(kData))) {}

  bool Valid() const override { return is_valid_; }
  Slice key() const override { return inner_->key(); }
  Slice value() const override { return inner_->value(); }
  Status status() const override { return is_valid_ ? Status::OK() : status_; }

  void Seek(const Slice& key) override {
    inner_->Seek(key);
    Arrive(Way::kForward);
  }
  void SeekToFirst() override { Seek(*begin_); }
  void Next() override {
    inner_->Next();
    Arrive(Way::kForward);
  }
  void SeekForPrev(const Slice& key) override {
    inner_->SeekForPrev(key);
    Arrive(Way::kBackward);
  }
  void SeekToLast() override {
    inner_->SeekToLast();
    Arrive(Way::kBackward);
  }
  void Prev() override {
    inner_->Prev();
    Arrive(Way::kBackward);
  }
  Status Refresh() override {
    sequence_ = store_->db()->GetLatestSequenceNumber();
    is_valid_ = false;
    return inner_->Refresh();
  }

 private:
  void Arrive(Way way) {
    if (HasStopped()) Leap(way);
  }

  bool HasStopped() {
    is_valid_ = inner_->Valid();
    return !is_valid_ && (status_ = inner_->status()).IsIncomplete();
  }

  // Nothing lies on the way to the key of a stop; that key itself is still to be looked at.
  void Leap(Way way) {
    Gaps* const gaps = store_->gaps();
    const bool is_forward = way == Way::kForward;
    const Gaps::View view{std::stoull(Property("rocksdb.iterator.super-version-number")), sequence_};
    const std::string first = Property("rocksdb.iterator.internal-key");
    std::string at = first;
    uint32_t stops = 0;
    bool has_leapt = false, may_tell = sees_all_files_;
    const auto tell = [&] {
      return is_forward ? gaps->Learn(*store_, view, first, at) : gaps->Learn(*store_, view, After(at), After(first));
    };
    for (;;) {
      has_leapt |= gaps->Pass(view, way, &at);
      if (is_forward ? CompareStored(at, *end_) >= 0 : CompareStored(at, *begin_) < 0) {
        status_ = Status::OK();
        break;
      }
      if (is_forward) {
        inner_->Seek(at);
      } else {
        inner_->SeekForPrev(at);
      }
      if (!HasStopped()) break;
      const std::string before = std::exchange(at, Property("rocksdb.iterator.internal-key"));
      if (++stops % kStopsUntold == 0 && may_tell) may_tell = tell();
      if (rest_ == nullptr || !rest_->is_wanted || ++rest_->stops < kStopsOfRest) continue;
      if (UserKey(before) == UserKey(first) || UserKey(before) == UserKey(at)) continue;
      rest_->behind = UserKey(before).ToString();
      status_ = Status::OK();
      break;
    }
    if (may_tell && stops + has_leapt >= kStopsMin) tell();
  }

  std::string Property(const char* name) const {
    std::string value;
    inner_->GetProperty(name, &value).PermitUncheckedError();  // it knows both that are asked for
    return value;
  }

  Store* const store_;
  Rest* const rest_;
  const Slice *const begin_, *const end_;
  const bool sees_all_files_;
  uint64_t sequence_;  // read before the inner one takes its own
  const std::unique_ptr<rocksdb::Iterator> inner_;
  bool is_valid_ = false;
  Status status_;
};

}  // namespace

std::unique_ptr<rocksdb::Iterator> NewLeapingIterator(Store* store, rocksdb::ReadOptions options, Rest* rest) {
  options.max_skippable_internal_keys = kEntriesOfStop;
  return std::make_unique<LeapingIterator>(store, options, rest);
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

bool Gaps::Pass(const View& view, Way way, std::string* key) {
  std::lock_guard<std::mutex> lock(mutex_);
  const auto gap = view.files == files_ ? Around(*key) : gaps_.end();
  if (gap == gaps_.end() || gap->second.since > view.sequence) return false;
  *key = way == Way::kForward ? gap->second.to : gap->first;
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
  Add(After(key), std::move(gap.mapped()));
}

void Gaps::Add(std::string from, Gap gap) {
  if (gaps_.size() == kGapsMax) gaps_.clear();
  if (CompareStored(from, gap.to) < 0) gaps_.emplace(std::move(from), std::move(gap));
}

}  // namespace alopex

#include "cursor.h"

#include "files.h"
#include "history.h"
#include "narrow.h"

namespace alopex {

namespace {

// Of a walk from one key that is asked for to the next: stored keys on the way, and purged ones in a row.
constexpr int kWalkStepsMax = 12;
constexpr uint64_t kWalkPurgesMax = 32;

// Of a scan that rests: keys that give no row. A few wide ones on a cold disk take as long as many others.
constexpr uint32_t kPassedMax = 1 << 15;
constexpr uint32_t kPassedBetweenLooks = 256;
constexpr std::chrono::milliseconds kPassingMax{20};

using alopex::IsVersionOf;
bool IsVersionOf(const rocksdb::Iterator* it, const Slice& user) { return IsVersionOf(KeyAt(it), user); }

// Writes a row behind the page's rows without counting it; false when it does not fit.
bool Place(PageOut* page, const Slice& user, uint64_t timestamp, const Slice& value, size_t* size) {
  *size = kRowHeaderBytes + user.size() + value.size();
  if (page->bytes + *size > page->capacity) {
    if (page->count == 0) page->needed = *size;
    return false;
  }
  char* row = page->data + page->bytes;
  const auto key_bytes = static_cast<uint32_t>(user.size()), value_bytes = static_cast<uint32_t>(value.size());
  memcpy(row, &key_bytes, 4);
  memcpy(row + 4, &value_bytes, 4);
  memcpy(row + 8, &timestamp, 8);
  memcpy(row + kRowHeaderBytes, user.data(), user.size());
  memcpy(row + kRowHeaderBytes + user.size(), value.data(), value.size());
  return true;
}

void Keep(PageOut* page, size_t size) {
  page->bytes += size;
  page->count++;
}

bool IsFull(const PageOut& page, uint32_t rows) { return page.count >= rows || page.bytes >= kPageBytes; }

}  // namespace

uint64_t SuperVersion(const Store& store, uint32_t family) {
  uint64_t number = 0;
  store.db()->GetIntProperty(store.family(family), rocksdb::DB::Properties::kCurrentSuperVersionNumber, &number);
  return number;
}

void FreshIterator::SetBounds(const Slice& from, const Slice& to) {
  from_.assign(from.data(), from.size());
  to_.assign(to.data(), to.size());
  from_slice_ = from_;
  to_slice_ = to_;
}

rocksdb::Iterator* FreshIterator::UseFor(const Slice& user) {
  // The first key behind it: one byte longer, and before its own versions.
  to_.assign(user.data(), user.size());
  to_.append(1 + kSuffixBytes, '\0');
  to_slice_ = to_;
  return Use();
}

rocksdb::Iterator* FreshIterator::Use(const Slice& from, const Slice& to) {
  if (kind_ == Kind::kSpan) SetBounds(from, to);
  const uint64_t epoch = store_->epoch();
  const uint64_t sequence = store_->db()->GetLatestSequenceNumber();
  const bool settled = epoch_ == epoch && epoch % 2 == 0;
  if (iterator_ && (!settled || (sequence_ != sequence && !iterator_->Refresh().ok()))) iterator_.reset();
  if (!iterator_) {
    rocksdb::ReadOptions options;
    options.verify_checksums = true;
    options.fill_cache = fills_cache_;
    options.background_purge_on_iterator_cleanup = true;
    if (kind_ == Kind::kPoint) {
      options.prefix_same_as_start = true;
      options.iterate_upper_bound = &to_slice_;
    } else if (kind_ == Kind::kWalk) {
      options.total_order_seek = true;
      options.max_skippable_internal_keys = kWalkPurgesMax;
    } else {
      options.total_order_seek = true;
      options.iterate_lower_bound = &from_slice_;
      options.iterate_upper_bound = &to_slice_;
    }
    super_version_ = SuperVersion(*store_, family_);
    if (family_ == kData && kind_ != Kind::kWalk) {
      iterator_ = NewLeapingIterator(store_.get(), options, &rest_);
    } else {
      iterator_.reset(store_->db()->NewIterator(options, store_->family(family_)));
    }
  }
  epoch_ = epoch;
  sequence_ = sequence;
  return iterator_.get();
}

rocksdb::Iterator* FreshIterator::IfUnchanged() const {
  const bool is_same = epoch_ == store_->epoch() && epoch_ % 2 == 0 && sequence_ == store_->db()->GetLatestSequenceNumber();
  return is_same ? iterator_.get() : nullptr;
}

void FreshIterator::DropIfStale(uint64_t super_version) {
  if (iterator_ && super_version != super_version_) iterator_.reset();
}

Status PointReader::Read(const Slice& user, uint64_t at, Version* version) {
  seek_.swap(before_);
  SetStoredKey(&seek_, user, at);
  const Seeking seeking;
  rocksdb::Iterator* it = Walk();
  if (it == nullptr) {
    it = iterator_.UseFor(user);
    it->Seek(seek_);
  }
  const Slice stored = KeyAt(it);
  version->found = IsVersionOf(stored, user);
  if (version->found) {
    version->timestamp = TimestampOf(stored);
    version->value = it->value();
    return Status::OK();
  }
  if (it->Valid()) return Status::OK();
  const Status status = it->status();
  if (!status.ok()) iterator_.Drop();
  return status;
}

rocksdb::Iterator* PointReader::Walk() {
  if (CompareStored(seek_, before_) < 0) {
    if (walked_ > 0) return GiveUpWalk();
    ascent_ = 0;
    return nullptr;
  }
  if (++ascent_ < ascent_wanted_) return nullptr;
  rocksdb::Iterator* it;
  if (walked_ == 0) {
    it = walker_.Use();
    it->Seek(seek_);
  } else {
    it = walker_.IfUnchanged();
    if (it == nullptr) return GiveUpWalk();
    for (int steps = 0; it->Valid() && CompareStored(it->key(), seek_) < 0; it->Next()) {
      if (++steps > kWalkStepsMax) return GiveUpWalk();
    }
  }
  if (!it->Valid() && !it->status().ok()) {  // too many purges, or an error that the seek will meet if it matters
    walker_.Drop();
    return GiveUpWalk();
  }
  walked_ = std::min(walked_ + 1, kGoodWalk);
  ascent_ = ascent_wanted_;
  return it;
}

rocksdb::Iterator* PointReader::GiveUpWalk() {
  ascent_wanted_ = walked_ == kGoodWalk ? kAscentMin : std::min(2 * ascent_wanted_, kAscentMax);
  ascent_ = walked_ = 0;
  return nullptr;
}

Cursor::Cursor(std::shared_ptr<Store> store, uint32_t family, bool fills_cache)
    : versioned_(family == kData),
      stretches_(store->stretches()),
      iterator_(store, family, FreshIterator::Kind::kSpan, fills_cache) {}

Cursor::~Cursor() = default;

void Cursor::End() { narrow_.reset(); }

bool Cursor::IsInStretch() const { return narrow_ && narrow_->is_in_stretch(); }

bool Cursor::IsMostlyKept() const { return narrow_ && narrow_->is_mostly_kept(); }

void Cursor::Start(const SpanOptions& options) {
  End();
  *iterator_.rest() = {options.rests};
  if (options.is_narrow) {
    narrow_ = std::make_unique<NarrowScan>(stretches_, &iterator_, options);
    return;
  }
  at_ = options.at;
  reverse_ = options.reverse;
  tombstones_ = options.tombstones;
  all_versions_ = options.all_versions;
  count_only_ = options.count_only;
  rests_ = options.rests;
  passed_ = 0;
  if (versioned_) {
    SetStoredKey(&from_, options.from, kNewest);
    SetStoredKey(&to_, options.to, kNewest);
    it_ = iterator_.Use(from_, to_);
  } else {
    it_ = iterator_.Use(options.from, options.to);
    from_.assign(options.from.data(), options.from.size());
  }
  if (reverse_) {
    it_->SeekToLast();
  } else {
    it_->Seek(from_);
  }
}

void Cursor::Move(const Slice& from, const Slice& to) {
  if (narrow_) return narrow_->Move(from, to);
  SetStoredKey(&from_, from, kNewest);
  SetStoredKey(&to_, to, kNewest);
  iterator_.SetBounds(from_, to_);
  it_->Seek(from_);
}

bool Cursor::Position(std::string* user) const {
  if (narrow_) return narrow_->Position(user);
  if (!it_->Valid()) return false;
  const Slice key = UserKey(it_->key());
  user->assign(key.data(), key.size());
  return true;
}

Status Cursor::Fill(uint32_t rows, PageOut* page) {
  if (narrow_) return narrow_->Fill(rows, page);
  if (!versioned_) {
    FillPlain(rows, page);
  } else if (reverse_) {
    FillReverse(rows, page);
  } else {
    FillForward(rows, page);
  }
  if (it_->Valid()) return Status::OK();
  // In a page of its own: the one before may have ended with a rest too.
  size_t size;
  std::string& behind = iterator_.rest()->behind;
  if (!behind.empty() && page->count == 0 && Place(page, behind, 0, Slice(), &size)) {
    Keep(page, size);
    behind.clear();
  }
  const Status status = it_->status();
  if (!status.ok()) iterator_.Drop();
  return status;
}

void Cursor::Seek(const Slice& user, uint64_t timestamp) {
  SetStoredKey(&seek_, user, timestamp);
  it_->Seek(seek_);
}

void Cursor::SeekForPrev(const Slice& user, uint64_t timestamp) {
  SetStoredKey(&seek_, user, timestamp);
  it_->SeekForPrev(seek_);
}

// `user_` has given no row. True: it ends the page, as the place to go on from.
bool Cursor::RestsAfterPassing(PageOut* page) {
  if (!rests_ || ++passed_ % kPassedBetweenLooks != 0) return false;
  const auto now = std::chrono::steady_clock::now();
  if (passed_ == kPassedBetweenLooks) passing_since_ = now;
  if (passed_ < kPassedMax && now - passing_since_ < kPassingMax) return false;
  size_t size;
  if (page->bytes + kRowHeaderBytes + user_.size() > page->capacity || !Place(page, user_, 0, Slice(), &size)) return false;
  Keep(page, size);
  passed_ = 0;
  return true;
}

void Cursor::FillPlain(uint32_t rows, PageOut* page) {
  size_t size;
  for (; it_->Valid() && !IsFull(*page, rows); it_->Next()) {
    if (!Place(page, it_->key(), 0, it_->value(), &size)) return;
    Keep(page, size);
  }
}

// Newest version first: the first one at or before `at` is what the reader sees, the rest of its key is stepped over.
void Cursor::FillForward(uint32_t rows, PageOut* page) {
  size_t size;
  for (Slice stored = KeyAt(it_); !stored.empty() && !IsFull(*page, rows);) {
    const Slice user = UserKey(stored);
    const uint64_t timestamp = TimestampOf(stored);
    if (timestamp > at_) {
      user_.assign(user.data(), user.size());
      int steps = 0;
      do it_->Next();
      while (++steps < kStepsBeforeSeek && IsVersionOf(it_, user_) && TimestampOf(it_->key()) > at_);
      if (IsVersionOf(it_, user_) && TimestampOf(it_->key()) > at_) Seek(user_, at_);
      stored = KeyAt(it_);
      if (rests_ && !IsVersionOf(stored, user_) && RestsAfterPassing(page)) return;
      continue;
    }
    const Slice value = it_->value();
    Slice done;  // the key that was dealt with, in memory that survives the next step
    bool is_passed = false;
    if (count_only_) {
      user_.assign(user.data(), user.size());
      done = user_;
      page->count += !value.empty();
    } else if (!value.empty() || tombstones_ || all_versions_) {
      if (!Place(page, user, timestamp, value, &size)) return;
      done = Slice(page->data + page->bytes + kRowHeaderBytes, user.size());
      Keep(page, size);
    } else {
      user_.assign(user.data(), user.size());
      done = user_;
      is_passed = true;
    }
    int steps = 0;
    do {
      if (steps++ == kStepsBeforeSeek) {
        Seek(done, kOldest);
      } else {
        it_->Next();
      }
      stored = KeyAt(it_);
    } while (!all_versions_ && IsVersionOf(stored, done));
    if (is_passed && RestsAfterPassing(page)) return;
  }
}

// Oldest version first: each version at or before `at` takes the place of the one before it, until a newer one or the
// key's end.
void Cursor::FillReverse(uint32_t rows, PageOut* page) {
  size_t size = 0;
  while (it_->Valid() && !IsFull(*page, rows)) {
    const Slice first = UserKey(it_->key());
    user_.assign(first.data(), first.size());
    bool seen = false, mark = false;
    int steps = 0;
    while (IsVersionOf(it_, user_) && TimestampOf(it_->key()) <= at_) {
      if (!all_versions_ && ++steps == kStepsBeforeSeek) Seek(user_, at_);
      const uint64_t timestamp = TimestampOf(it_->key());
      const Slice value = it_->value();
      if (!Place(page, user_, timestamp, value, &size)) {
        // Stand where the next page begins: on this key's oldest version, or on this very version.
        SeekForPrev(user_, all_versions_ ? timestamp : kOldest);
        return;
      }
      seen = true;
      mark = value.empty();
      if (all_versions_) Keep(page, size);
      if (steps == kStepsBeforeSeek) {
        SeekForPrev(user_, kNewest);
        break;
      }
      it_->Prev();
      if (all_versions_ && IsFull(*page, rows)) return;
    }
    const bool is_given = seen && (all_versions_ || !mark || tombstones_);
    if (is_given && !all_versions_) Keep(page, size);
    for (steps = 0; IsVersionOf(it_, user_);) {
      if (++steps == kStepsBeforeSeek) {
        SeekForPrev(user_, kNewest);
      } else {
        it_->Prev();
      }
    }
    if (!is_given && RestsAfterPassing(page)) return;
  }
}

Status ChangedSince(Store* store, const Slice& from, const Slice& to, uint64_t after, bool* changed) {
  std::string lower, upper, user, seek;
  SetStoredKey(&lower, from, kNewest);
  SetStoredKey(&upper, to, kNewest);
  const Slice lower_slice(lower), upper_slice(upper);
  rocksdb::ReadOptions options;
  options.verify_checksums = true;
  options.total_order_seek = true;
  options.background_purge_on_iterator_cleanup = true;
  options.iterate_lower_bound = &lower_slice;
  options.iterate_upper_bound = &upper_slice;
  options.table_filter = [after](const rocksdb::TableProperties& file) { return MayHoldNewer(file, after); };
  const auto it = NewLeapingIterator(store, options);
  *changed = false;
  it->Seek(lower);
  while (it->Valid()) {
    if (TimestampOf(it->key()) > after) {
      *changed = true;
      return Status::OK();
    }
    const Slice key = UserKey(it->key());
    user.assign(key.data(), key.size());
    int steps = 0;
    do it->Next();
    while (++steps < kStepsBeforeSeek && IsVersionOf(it.get(), user));
    if (IsVersionOf(it.get(), user)) {
      SetStoredKey(&seek, user, kOldest);
      it->Seek(seek);
      if (IsVersionOf(it.get(), user)) it->Next();
    }
  }
  return it->status();
}

}  // namespace alopex

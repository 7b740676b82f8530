#include "narrow.h"

#include <algorithm>

#include "counted_cache.h"
#include "scattered.h"

namespace alopex {

namespace {

constexpr uint32_t kPartRows = 16;
constexpr uint32_t kStretchRows = 56 * kPartRows;  // of a new one: mending may add some
constexpr uint32_t kStretchRowsMax = 1024;
constexpr uint32_t kStretchRowsMin = 32;  // fewer are read as quickly
constexpr int kHotRowsMax = 8;            // of a part
constexpr size_t kCopyBytes = 16;         // values are copied so many bytes at a time, up to so many too far

// Without the room that was not needed.
std::shared_ptr<const Stretch> CopyOf(const Stretch& s) {
  std::string values = s.values.substr(0, size_t{s.count} * s.width + kCopyBytes);
  return std::make_shared<const Stretch>(Stretch{s.from, s.to, s.width, s.count, std::move(values), s.parts, s.keys});
}

}  // namespace

NarrowScan::NarrowScan(Stretches* stretches, FreshIterator* iterator, const SpanOptions& span)
    : stretches_(stretches), iterator_(iterator), at_(span.at), count_only_(span.count_only) {
  watch_.from = span.from.ToString();
  watch_.to = span.to.ToString();
  is_watching_ = stretches_->BeginWatch(&watch_);
  reading_.width = count_only_ ? 0 : span.value_bytes;
  reading_.values.resize(kStretchRows * reading_.width + kCopyBytes);
  SetStoredKey(&from_, span.from, kNewest);
  SetStoredKey(&to_, span.to, kNewest);
  it_ = iterator_->Use(from_, to_);
  Move(span.from, span.to);
}

NarrowScan::~NarrowScan() {
  if (is_watching_) stretches_->EndWatch(&watch_);
}

void NarrowScan::Move(const Slice& from, const Slice& to) {
  position_.assign(from.data(), from.size());
  end_.assign(to.data(), to.size());
  handing_.reset();
  is_reading_ = is_placed_ = false;
}

bool NarrowScan::Position(std::string* user) const {
  *user = is_reading_ ? UserKey(it_->key()).ToString() : position_;
  return *user < end_;
}

Status NarrowScan::Fill(uint32_t rows, PageOut* page) {
  while (page->count < rows && (handing_ || page->bytes < kPageBytes) && Fitting(1, page) == 1) {
    if (!handing_ && !is_reading_) {
      if (position_ >= end_) break;
      Begin();
    }
    if (handing_) {
      Hand(rows, page);
      continue;
    }
    Read(rows, page);
    if (it_->Valid()) {
      if (reading_.count == kStretchRows) EndReading(UserKey(it_->key()));
      continue;
    }
    const Status status = it_->status();
    if (!status.ok()) {
      Move(end_, end_);
      iterator_->Drop();
      return status;
    }
    EndReading(border_);
    is_placed_ = false;
  }
  return Status::OK();
}

void NarrowScan::Begin() {
  Parts unfit;
  handing_ = stretches_->Find(position_, end_, reading_.width, at_, &unfit, &next_border_);
  if (handing_ && unfit.any()) handing_ = Mended(*handing_, unfit);
  if (handing_) {
    ThreadBlocks().found++;
    position_ = handing_->to;
    handed_ = 0;
    is_placed_ = false;
    return;
  }
  if (!is_placed_ || next_border_ != border_) {
    border_ = next_border_;
    Seek(position_, border_);
  }
  is_reading_ = is_placed_ = true;
  reading_.from = reading_.keys = position_;
  reading_.parts.assign(1, {});
  reading_.count = 0;
}

std::shared_ptr<const Stretch> NarrowScan::Mended(const Stretch& old, const Parts& unfit) {
  const Scattered scattered(true);
  is_placed_ = false;
  Stretch& mended = mending_;
  const size_t width = mended.width = old.width;
  mended.values.resize(std::max(mended.values.size(), (kStretchRowsMax + 1) * width + kCopyBytes));
  mended.parts.clear();
  mended.count = 0;
  for (size_t part = 0; part < old.parts.size(); part++) {
    Stretch::Part& now = mended.parts.emplace_back(old.parts[part]);
    now.first_row = mended.count;
    if (unfit[part]) {
      now.newest = 0;
      if (__builtin_popcount(now.hot) > kHotRowsMax) now.hot = 0;
      Seek(old.FirstKey(part), old.FirstKey(part + 1));
      ReadPart(&mended, kStretchRowsMax + 1, old.parts[part].newest);
      // Whoever reads the stretch instead meets the error again.
      if (mended.count > kStretchRowsMax || !it_->status().ok()) return nullptr;
      continue;
    }
    const uint32_t first = old.FirstRow(part), rows = old.FirstRow(part + 1) - first;
    if (mended.count + rows > kStretchRowsMax) return nullptr;
    memcpy(&mended.values[mended.count * width], &old.values[first * width], rows * width);
    mended.count += rows;
  }
  mended.from = old.from;
  mended.to = old.to;
  mended.keys = old.keys;
  auto copy = CopyOf(mended);
  if (is_watching_) stretches_->Keep(copy, at_, watch_);
  return copy;
}

void NarrowScan::Seek(std::string_view from, std::string_view to) {
  SetStoredKey(&from_, Slice(from.data(), from.size()), kNewest);
  SetStoredKey(&to_, Slice(to.data(), to.size()), kNewest);
  iterator_->SetBounds(from_, to_);
  it_->Seek(from_);
}

void NarrowScan::Hand(uint32_t rows, PageOut* page) {
  const Stretch& stretch = *handing_;
  const uint32_t left = stretch.count - handed_;
  const uint32_t some = count_only_ ? left : Fitting(std::min(left, rows - page->count), page);
  Place(stretch.values.data() + size_t{handed_} * stretch.width, stretch.width, some, page);
  handed_ += some;
  rows_handed_ += some;
  if (handed_ == stretch.count) handing_.reset();
}

void NarrowScan::Read(uint32_t rows, PageOut* page) {
  const uint32_t width = reading_.width, first = reading_.count;
  const uint32_t last = first + Fitting(std::min(kStretchRows - first, rows - page->count), page);
  while (reading_.count < last && it_->Valid()) {
    if (reading_.count == reading_.parts.size() * kPartRows) {
      reading_.parts.push_back({0, reading_.count, static_cast<uint32_t>(reading_.keys.size())});
      const Slice key = UserKey(it_->key());
      reading_.keys.append(key.data(), key.size());
    }
    ReadPart(&reading_, std::min(last, reading_.parts.back().first_row + kPartRows));
  }
  Place(reading_.values.data() + size_t{first} * width, width, reading_.count - first, page);
  rows_read_ += reading_.count - first;
}

// Newest version first, as in Cursor::FillForward. The iterator is left at the first version of a key.
void NarrowScan::ReadPart(Stretch* stretch, uint32_t count, uint64_t known) {
  const uint32_t width = stretch->width;
  char* const values = stretch->values.data();
  Stretch::Part& part = stretch->parts.back();
  rocksdb::Iterator* const it = it_;
  Slice stored = KeyAt(it);
  const auto is_of_key = [&] { return IsVersionOf(stored, user_); };
  const auto step = [&](int steps, uint64_t towards) {
    if (steps == kStepsBeforeSeek) {
      SetStoredKey(&from_, user_, towards);
      it->Seek(from_);
    } else {
      it->Next();
    }
    stored = KeyAt(it);
  };
  while (!stored.empty() && stretch->count < count) {
    user_.assign(stored.data(), stored.size() - kSuffixBytes);
    part.newest = std::max(part.newest, TimestampOf(stored));
    const uint32_t row = 1u << (stretch->count - part.first_row) % 32;
    const bool was_hot = part.hot & row;
    if (TimestampOf(stored) > known) part.hot |= row;
    bool is_there = true;
    for (int steps = 1; is_there && TimestampOf(stored) > at_; is_there = is_of_key()) step(steps++, at_);
    if (!is_there) continue;
    const Slice value = it->value();
    if (!value.empty()) {
      char* const to = values + size_t{stretch->count++} * width;
      if (value.size() < width) memset(to, 0, width);
      memcpy(to, value.data(), std::min<size_t>(value.size(), width));
    }
    // One step from a row that keeps changing may pass hundreds of purged versions.
    int steps = was_hot ? kStepsBeforeSeek : 0;
    do step(steps++, kOldest);
    while (is_of_key());
  }
}

void NarrowScan::EndReading(const Slice& to) {
  is_reading_ = false;
  position_.assign(to.data(), to.size());
  const bool is_all = reading_.from == watch_.from && position_ == watch_.to;  // of a short scan
  if (!is_watching_ || is_all || reading_.count < kStretchRowsMin) return;
  reading_.to = position_;
  stretches_->Keep(CopyOf(reading_), at_, watch_);
}

uint32_t NarrowScan::Fitting(uint32_t rows, PageOut* page) const {
  if (count_only_) return rows;
  const size_t size = kRowHeaderBytes + reading_.width, free = page->capacity - page->bytes;
  const size_t fitting = free < kCopyBytes ? 0 : (free - kCopyBytes) / size;
  if (fitting == 0 && page->count == 0) page->needed = size + kCopyBytes;
  return static_cast<uint32_t>(std::min<size_t>(rows, fitting));
}

void NarrowScan::Place(const char* values, uint32_t stride, uint32_t rows, PageOut* page) const {
  page->count += rows;
  if (count_only_) return;
  const uint32_t width = reading_.width;
  const uint32_t header[4] = {0, width, 0, 0};
  char* row = page->data + page->bytes;
  for (; rows > 0; rows--, values += stride, row += kRowHeaderBytes + width) {
    memcpy(row, header, kRowHeaderBytes);
    for (size_t i = 0; i < width; i += kCopyBytes) memcpy(row + kRowHeaderBytes + i, values + i, kCopyBytes);
  }
  page->bytes = row - page->data;
}

}  // namespace alopex

// A forward scan of which only the first bytes of each value matter. It hands on the stretches that are kept (stretches.h), reads
// what lies between them and their unfit parts from the iterator, and has that kept for the next scan.
#pragma once
#include <rocksdb/iterator.h>

#include <memory>
#include <string>

#include "cursor.h"
#include "stretches.h"

namespace alopex {

class NarrowScan {
 public:
  // A whole stretch of such rows fits into what a page may have beyond kPageBytes.
  static constexpr uint32_t kWidthMax = 48;

  // Watches from here on: `iterator` is brought up to date afterwards.
  NarrowScan(Stretches* stretches, FreshIterator* iterator, const SpanOptions& span);
  ~NarrowScan();
  // As those of Cursor.
  void Move(const Slice& from, const Slice& to);
  bool Position(std::string* user) const;
  Status Fill(uint32_t rows, PageOut* page);
  bool is_in_stretch() const { return handing_ != nullptr; }
  bool is_mostly_kept() const { return rows_handed_ > rows_read_; }

 private:
  void Begin();
  // The stretch with those parts read again; null when it has grown too long, or after an error.
  std::shared_ptr<const Stretch> Mended(const Stretch& old, const Parts& unfit);
  void Seek(std::string_view from, std::string_view to);
  void Hand(uint32_t rows, PageOut* page);
  void Read(uint32_t rows, PageOut* page);
  // Adds rows to the stretch's last part, until the stretch has `count` or the iterator ends. Those newer than `known` are hot.
  void ReadPart(Stretch* stretch, uint32_t count, uint64_t known = kNewest);
  void EndReading(const Slice& to);
  // Of so many rows, those that the page has room for.
  uint32_t Fitting(uint32_t rows, PageOut* page) const;
  void Place(const char* values, uint32_t stride, uint32_t rows, PageOut* page) const;

  Stretches* stretches_;
  FreshIterator* iterator_;
  rocksdb::Iterator* it_;
  const uint64_t at_;
  const bool count_only_;
  Stretches::Watch watch_;
  bool is_watching_;
  std::string position_, end_;  // user keys: what comes after the stretch under way, unless that is being read; where the scan ends
  uint64_t rows_handed_ = 0, rows_read_ = 0;

  std::shared_ptr<const Stretch> handing_;
  uint32_t handed_ = 0;  // rows of it

  bool is_reading_ = false;
  Stretch reading_, mending_;
  std::string border_;       // user key: the iterator's upper bound
  bool is_placed_ = false;   // the iterator stands at position_
  std::string next_border_, user_, from_, to_;
};

}  // namespace alopex

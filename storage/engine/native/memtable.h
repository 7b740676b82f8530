// The memtable of versioned keys: RocksDB's skip list, with keys compared in place and a better measure of a span.
//
// RocksDB guesses the rank of either end of a span from the path of a search, and subtracts. The error is that of the whole list's
// size, so megabytes can count as nothing, for as long as the memtable lasts. Here the entries between the ends are added up, on the
// highest level of the list that has enough of them: each level is a random sample of the one below.
#pragma once
#include <rocksdb/memtablerep.h>

#include <memory>

namespace alopex {

// For one writer at a time.
std::shared_ptr<rocksdb::MemTableRepFactory> NewMemtableFactory();

}  // namespace alopex

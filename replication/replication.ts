/**
 * The package's door `alopex/replication`: parts of the server for programs of their own. Data that is agreed on (Raft), data that
 * need not be (CRDTs, vector clocks), where data lies (hashing, shards), and transactions over several databases.
 */
export { GCounter, PNCounter } from './crdt/counter.ts'
export { LWWRegister } from './crdt/register.ts'
export { ORSet } from './crdt/set.ts'
export { Ordering, VectorClock } from './crdt/vector-clock.ts'
export { JumpHash } from './hash/jump.ts'
export { Rendezvous } from './hash/rendezvous.ts'
export { HashRing, type HashRingOptions, type RingSpan } from './hash/ring.ts'
export { Cluster, type Member } from './node/cluster.ts'
export { FileStorage } from './node/file-storage.ts'
export { type LogEntry, ReplicatedLog } from './node/log.ts'
export { NotLeaderError, type RaftConfig, RaftNode } from './node/raft-node.ts'
export { MemoryStorage, type RaftStorage, type Saved } from './node/storage.ts'
export {
  GrpcTransport,
  MemoryTransport,
  TcpTransport,
  type TcpTransportOptions,
  type Transport,
} from './node/transport.ts'
export { HashPartitioner, type KeyRange, type Partitioner, RangePartitioner } from './shard/partition.ts'
export { type Assignment, type Move, ShardRouter, type ShardRouterOptions } from './shard/router.ts'
export { InDoubtError, type Shard, TransactionCoordinator, TwoPhaseCommit } from './transaction/coordinator.ts'

/** A set of owners that share a color and a band in the chart. */
export interface OwnerGroup {
  readonly title: string
  readonly color: string
  /** The components of its owners: the part of an owner's name before the hyphen. */
  readonly components: readonly string[]
}

const otherGroup: OwnerGroup = { title: 'Locks and other', color: 'var(--memory-other)', components: [] }

/** From the bottom of the chart to the top. The steadiest come first, so that the others are easy to read. */
export const ownerGroups: readonly OwnerGroup[] = [
  { title: 'Program code', color: 'var(--memory-code)', components: ['process'] },
  { title: 'Engine', color: 'var(--series-0)', components: ['engine'] },
  { title: 'Raft', color: 'var(--series-4)', components: ['raftstore', 'raft_engine'] },
  { title: 'gRPC', color: 'var(--series-1)', components: ['grpc'] },
  { title: 'CDC', color: 'var(--series-3)', components: ['cdc'] },
  otherGroup,
  { title: 'JavaScript', color: 'var(--series-2)', components: ['js'] },
  { title: 'Allocator', color: 'var(--memory-allocator)', components: ['allocator'] },
  { title: 'Unexplained', color: 'var(--memory-unexplained)', components: ['unexplained'] },
]

export function groupOf(owner: string): OwnerGroup {
  return ownerGroups.find(({ components }) => components.includes(owner.split('-')[0]!)) ?? otherGroup
}

const builtInOwners = new Map<string, readonly [title: string, hint: string]>([
  ['engine-block_cache', ['Block cache', 'Limited by storage.block-cache.capacity']],
  ['engine-memtables', ['Memtables', 'Writes that are not flushed to SST files yet']],
  ['engine-table_readers', ['SST indexes and filters', 'Grow with the amount of data']],
  ['engine-read_pool', ['Read pool threads', 'Started when reads wait for the disk']],
  ['engine-record_cache', ['Record cache', 'Recently used locks, write records and values']],
  ['engine-write_back', ['Write-back buffer', 'Applied writes on their way to the engine']],
  ['engine-data', ['Keys and values', 'The data of the memory engine']],
  ['raftstore-entry_cache', ['Raft entries', 'Not applied yet, or not replicated to all followers']],
  ['raftstore-memory_log', ['Raft log', 'The Raft log of the memory engine']],
  ['raft_engine-index', ['Raft Engine index', 'The location of each log entry']],
  ['raft_engine-block_cache', ['Raft Engine read cache', 'Entries that were read for lagging followers']],
  ['grpc-requests', ['gRPC requests', 'Being received or executed']],
  ['grpc-responses', ['gRPC responses', 'Sent, but not read by the client yet']],
  ['grpc-raft_messages', ['Raft messages', 'Queued for other stores']],
  ['cdc-queues', ['CDC queues', 'Unsent changes, limited by cdc.sink-memory-quota']],
  ['locks-pessimistic', ['Pessimistic locks', 'Locks that are kept only in memory']],
  ['locks-resolved_ts', ['Resolved timestamp locks', 'Tracked for CDC and stale reads']],
  ['wasm', ['WebAssembly', 'Buffers for checksums, compression and Raft log batches']],
  ['process-mapped_files', ['Program code', 'Node.js, libraries and other mapped files']],
  ['js-other', ['Other JavaScript objects', 'Objects and buffers of no other owner, and garbage']],
  ['js-free', ['Free JavaScript heap', 'Kept by V8 for new objects']],
  ['allocator-free', ['Free allocator memory', 'Freed, but kept by malloc for reuse']],
  ['unexplained', ['Unexplained', 'Resident memory that nothing above accounts for']],
])

/** The owners of custom parts and modules are shown by name. */
export function describeOwner(owner: string): { readonly title: string; readonly hint: string } {
  const [title, hint] = builtInOwners.get(owner) ?? [owner, 'Reported by a module or a custom part']
  return { title, hint }
}

import { keyspaceRange } from '@stratakv/api-v2'
import type { KeyRange, Timestamp } from '@stratakv/core'
import { expect, it } from 'vitest'
import { ClientHistory, type ClientHistoryDeps } from '../../src/backup/client-history.ts'

const batch = (timestamps: readonly Timestamp[], checkpoint: Timestamp) => ({ timestamps, checkpoint })

it('delivers each change of merged feeds once, as soon as the slowest feed has reached it', async () => {
  const feeds = {
    raw: [batch([5n, 10n, 15n, 30n], 30n), batch([40n], 40n)],
    txn: [batch([7n], 10n), batch([], 20n), batch([25n, 35n], 40n)],
  }
  const client = {
    changes: ({ kind, start: key }: KeyRange & { kind: keyof typeof feeds }) => ({
      async *batches() {
        for (const { timestamps, checkpoint } of feeds[kind])
          yield { changes: timestamps.map((timestamp) => ({ key, value: key, timestamp })), checkpoint }
      },
    }),
  }
  const history = new ClientHistory({ apiVersion: 'V2', clients: { v2: client } } as unknown as ClientHistoryDeps)
  const ranges = [keyspaceRange('raw', 1), keyspaceRange('txn', 1)]
  const merged = []
  for await (const { changes, checkpoint } of history.changes(ranges, 1n, new AbortController().signal)) {
    const timestamps = changes.map(({ timestamp }) => timestamp).sort((left, right) => Number(left - right))
    merged.push(batch(timestamps, checkpoint))
    if (checkpoint === 40n) break
  }
  expect(merged).toEqual([batch([5n, 7n, 10n], 10n), batch([15n], 20n), batch([25n, 30n], 30n), batch([35n, 40n], 40n)])
})

import type { SeededRandom } from '@stratakv/core'
import { findLostLocks } from '../check/held-locks.ts'
import { pick } from '../pick.ts'
import { AbandonedTransactionsWorkload } from '../workload/abandoned-transactions.ts'
import { BankWorkload } from '../workload/bank.ts'
import { ChangeStreamWorkload, feedPrefix } from '../workload/change-stream.ts'
import { CounterWorkload } from '../workload/counter.ts'
import { FutureReadsWorkload } from '../workload/future-reads.ts'
import { LedgerWorkload } from '../workload/ledger.ts'
import { ListAppendWorkload } from '../workload/list-append.ts'
import { QueueHeadWorkload } from '../workload/queue-head.ts'
import { RawChangeStreamWorkload } from '../workload/raw-change-stream.ts'
import { RegisterWorkload } from '../workload/register.ts'
import { TicketWorkload } from '../workload/ticket.ts'
import { TimestampWorkload } from '../workload/timestamps.ts'
import type { Workload } from '../workload/workload.ts'
import { WriteSkewWorkload } from '../workload/write-skew.ts'
import type { Feature, FeatureInstance } from './feature.ts'

function createWorkloadFeature(
  name: string,
  probability: number,
  create: (random: SeededRandom) => Workload,
  splitKeys: FeatureInstance['splitKeys'] = {},
): Feature {
  return { name, kind: 'workload', probability, create: (random) => ({ workloads: [create(random)], splitKeys }) }
}

const feedSplitKeys = { txn: [...'bdegijlnp'].map((letter) => feedPrefix + letter) }

export const workloadFeatures: readonly Feature[] = [
  createWorkloadFeature('register', 0.2, () => new RegisterWorkload(), { raw: ['r/register/2', 'r/register/4'] }),
  createWorkloadFeature('ledger', 0.15, () => new LedgerWorkload(), {
    raw: ['t/ledger/d', 't/ledger/h', 't/ledger/m'],
  }),
  createWorkloadFeature('bank', 0.15, () => new BankWorkload(), { txn: ['t/bank/2', 't/bank/4'] }),
  createWorkloadFeature('pessimistic-bank', 0.12, () => new BankWorkload('pessimistic'), {
    txn: ['t/acct/2', 't/acct/4'],
  }),
  createWorkloadFeature('counter', 0.1, () => new CounterWorkload(), { txn: ['t/counter/1'] }),
  createWorkloadFeature('list-append', 0.15, () => new ListAppendWorkload(), { txn: ['t/list/2', 't/list/5x'] }),
  {
    name: 'future-reads',
    kind: 'workload',
    probability: 0.12,
    create() {
      const reads = new FutureReadsWorkload()
      return {
        workloads: [reads],
        splitKeys: { txn: ['t/future/m'] },
        prepare: ({ cluster }) => reads.connect(cluster),
      }
    },
  },
  // `duty` is the write skew test, and `changes` is the CDC test.
  createWorkloadFeature('duty', 0.1, () => new WriteSkewWorkload(), { txn: ['t/duty/1'] }),
  createWorkloadFeature('ticket', 0.1, () => new TicketWorkload(), { txn: ['t/next/1', 't/tick/'] }),
  createWorkloadFeature('queue-head', 0.1, () => new QueueHeadWorkload(), {
    txn: ['t/queue/', 't/queue/4', 't/queue/7'],
  }),
  createWorkloadFeature('changes', 0.15, (random) => new ChangeStreamWorkload(random), feedSplitKeys),
  {
    name: 'abandoned-transactions',
    kind: 'workload',
    probability: 0.15,
    create() {
      const abandoned = new AbandonedTransactionsWorkload()
      return { workloads: [abandoned], splitKeys: feedSplitKeys, prepare: ({ cluster }) => abandoned.connect(cluster) }
    },
  },
  {
    ...createWorkloadFeature(
      'raw-changes',
      0.1,
      (random) => new RawChangeStreamWorkload(pick(random, [2000, 10_000, undefined])),
      {
        raw: ['r/feed/d', 'r/feed/g', 'r/feed/k'],
      },
    ),
    requires: ['api-v2'],
  },
  // Has kind `setup` rather than `workload`, because it writes nothing.
  { ...createWorkloadFeature('timestamps', 0.05, () => new TimestampWorkload()), kind: 'setup' },
  {
    name: 'held-locks',
    kind: 'setup',
    probability: 0.15,
    create: () => ({
      async check({ cluster }) {
        const lost = await findLostLocks(cluster, cluster.addClient().client, cluster.addClient().client)
        return lost === undefined ? [] : [lost]
      },
    }),
  },
]

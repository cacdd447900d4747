import assert from 'node:assert/strict'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from '@stratakv/client/grpc'
import { sleep } from '@stratakv/core'
import type { Suite } from './client-suites.ts'
import { runUnderLoad } from './cluster-load.ts'
import { poll } from './poll.ts'
import { StrataCluster } from './strata-cluster.ts'
import type { Api } from './ycsb.ts'

const maxResumeMs = 60_000
/** Maximum time from the partition to a commit of our client. */
const maxCommitMs = 5000

/**
 * Cuts the clients off from the store of the only leader, which the other stores can still reach. client-go with
 * `enable-forwarding` and our client must go on writing, although the leader stays where it is.
 */
function forwardingSuite(name: string, api: Api, flags: readonly string[], state: 'stall' | 'reset'): Suite {
  const options = { name, api, writerArgs: ['--enable-forwarding', '--callers', '4', ...flags] }
  const start = () => StrataCluster.start({ storeCount: 3, hasClientLinks: true })
  return {
    name,
    languages: ['go'],
    run: (context) =>
      runUnderLoad(context, options, start, async ({ cluster, clock }) => {
        const { reporter, checksLatency } = context
        await using client = await connect({ pd: [cluster.pdAddress] })
        const write = () => (api === 'raw' ? client.raw.put('a', '1') : client.txn((txn) => txn.put('a', '1')))
        await write()
        const leader = await cluster.leader()
        const link = cluster.clientLinkOf(leader)
        link.setState(state)
        const cutAt = clock.now()
        const elapsedMs = () => Math.round(clock.now() - cutAt)
        await write()
        const isInTime = !checksLatency || elapsedMs() <= maxCommitMs
        reporter[isInTime ? 'pass' : 'fail'](`${name}/our-client`, `wrote ${elapsedMs()} ms after the partition`)
        // Responses that were on their way at the partition must not count.
        await sleep(clock, Math.max(0, 1000 - elapsedMs()))
        const journalBytes = () => statSync(join(cluster.directory, 'journal')).size
        const before = journalBytes()
        await poll(clock, maxResumeMs, 'client-go did not resume', () => assert(journalBytes() > before + 1000))
        assert(link.blockedCount > 0 && (await cluster.leader()) === leader, 'the leader was not cut off')
        reporter.pass(`${name}/client-go`, `wrote within ${elapsedMs()} ms of the partition`)
        link.setState('open')
      }),
  }
}

export const forwardingSuites: readonly Suite[] = [
  forwardingSuite('forwarding-batch', 'txn', [], 'stall'),
  forwardingSuite('forwarding-unary', 'raw', ['--unary'], 'reset'),
]

import assert from 'node:assert/strict'
import { isSuspended } from '../process-stats.ts'
import type { HangingDisk } from '../raft-engine/slow-disk.ts'
import type { Cluster, ClusterNode } from './cluster.ts'

/** The node that fails. */
export interface Victim {
  readonly cluster: Cluster
  readonly node: ClusterNode
  readonly disk: HangingDisk
}

/** Starts a fault. @returns a function that asserts that the fault has taken effect, and then ends it */
type Fault = (victim: Victim) => Promise<() => Promise<void>>

export const faults = {
  async crash({ cluster, node }) {
    const exitStatus = await cluster.kill(node)
    return async () => {
      assert.equal(exitStatus, 'SIGKILL', 'the node had exited before it was killed')
      await cluster.startNode(node)
    }
  },

  async freeze({ node }) {
    const program = node.process.program!
    program.signal('SIGSTOP')
    return async () => {
      assert(isSuspended(program.pid), 'the node was not frozen')
      program.signal('SIGCONT')
    }
  },

  async partition({ cluster, node }) {
    const links = cluster.linksOf(node)
    for (const link of links) link.cut()
    return async () => {
      assert(
        links.some(({ heldCount }) => heldCount > 0),
        'the partition blocked no traffic',
      )
      for (const link of links) link.restore()
    }
  },

  async 'hung-disk'({ cluster, node, disk }) {
    disk.setHung(true)
    return async () => {
      assert(disk.blockedCount() > 0, 'no sync blocked')
      // The node may have ended itself. If not, its slow score would keep leaders away from it for a long time.
      await cluster.kill(node)
      disk.setHung(false)
      await cluster.startNode(node)
    }
  },
} satisfies Record<string, Fault>

export type FaultName = keyof typeof faults

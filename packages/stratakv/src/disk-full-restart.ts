import { statfs } from 'node:fs/promises'
import { type Clock, type Logger, MiB, NoSpaceError } from '@stratakv/core'
import { abortableSleep } from '@stratakv/core/internal'
import type { Config, StorageNode } from '@stratakv/server'

/** Also the shortest time between two starts, if the space is not enough for one. */
const pollIntervalMs = 2000

/** True if the error, or any error that led to it, is ENOSPC. */
export function isNoSpace(error: unknown): boolean {
  return error instanceof NoSpaceError || (error instanceof Error && isNoSpace(error.cause))
}

/**
 * Restarts a node in this process after a write has failed with ENOSPC. The reserve normally prevents that, but another
 * program can fill the disk between two checks. Until there is space, the failed node keeps serving what it can.
 *
 * @returns the new node, which is serving; or the failed one if `signal` aborts first. The caller closes it
 * @throws any startup error other than ENOSPC
 */
export async function restartWhenSpaceIsFree(
  failed: StorageNode,
  open: (config: Config) => Promise<StorageNode>,
  { clock, logger, signal }: { readonly clock: Clock; readonly logger: Logger; readonly signal: AbortSignal },
): Promise<StorageNode> {
  logger.warn('the disk is full: the node will restart when there is space', {
    neededBytes: neededBytesOf(failed.config),
  })
  let node = failed
  for (;;) {
    try {
      do await abortableSleep(clock, pollIntervalMs, signal)
      while (!(await hasSpace(failed.config)))

      await node.close().catch((error) => logger.warn('failed to close the node cleanly', { error: String(error) }))
      // Online changes replace the config, and the failed node accepts them until it is closed.
      node = await open(failed.config)
      await node.serve()
      logger.info('the node has restarted after a full disk')
      return node
    } catch (error) {
      if (signal.aborted) return node
      await node.close().catch(() => {})
      if (!isNoSpace(error)) throw error
      logger.warn('too little disk space to restart the node', { error: String(error) })
    }
  }
}

const neededBytesOf = (config: Config) => Math.max(MiB(1), config['storage.reserve-space'] / 2)

async function hasSpace(config: Config): Promise<boolean> {
  const paths = [config['storage.data-dir'], config['raft-engine.dir']].filter((path) => path !== '')
  const disks = await Promise.all(paths.map((path) => statfs(path)))
  return disks.every(({ bavail, bsize }) => bavail * bsize >= neededBytesOf(config))
}

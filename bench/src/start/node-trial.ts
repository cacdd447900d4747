import type { Clock } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { memoryNodeConfig } from '../memory-node.ts'
import { putAndGetTikv } from './first-request.ts'
import type { Trial } from './trial.ts'

/** Opens an in-memory node in this process, serves a put and a get over a socket, and closes it. */
export async function runNodeTrial(clock: Clock): Promise<Trial> {
  const startedAt = clock.now()
  const node = await StorageNode.open({
    config: memoryNodeConfig,
  })
  const { pd } = await node.serve()
  await putAndGetTikv(pd)
  const respondedAt = clock.now()
  await node.close()
  return { respondedMs: respondedAt - startedAt, stoppedMs: clock.now() - respondedAt }
}

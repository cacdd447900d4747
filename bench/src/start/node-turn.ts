import type { Clock } from '@stratakv/core'
import { StorageNode } from '@stratakv/server'
import { memoryNodeConfig } from '../memory-node.ts'
import { putAndGetTikv } from './first-request.ts'
import type { Turn } from './turn.ts'

/** Opens an in-memory node in this process, serves a put and a get over a socket, and closes it. */
export async function runNodeTurn(clock: Clock): Promise<Turn> {
  const startedAt = clock.now()
  const node = await StorageNode.open({
    config: memoryNodeConfig,
  })
  const { pd } = await node.serve()
  await putAndGetTikv(pd)
  const answeredAt = clock.now()
  await node.close()
  return { answeredMs: answeredAt - startedAt, stoppedMs: clock.now() - answeredAt }
}

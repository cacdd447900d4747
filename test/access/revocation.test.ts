import { rpcStatus } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import { BatchCommandsEmptyRequest, BatchCommandsRequest } from '@stratakv/proto/tikvpb'
import { expect, it } from 'vitest'
import { SharedCluster } from './shared-cluster.ts'

const ping = BatchCommandsRequest.create({
  requests: [{ cmd: { case: 'empty', value: BatchCommandsEmptyRequest.create() } }],
  requestIds: [1],
})

it('ends an open stream when its identity loses a grant', async () => {
  await using cluster = await SharedCluster.start({ defaultApiVersion: 1 })
  const stream = cluster.rpc('backup').stream(cluster.endpoints.store, tikvMethods.batchCommands)
  let onResponse: (outcome: string) => void
  stream.onMessage(() => onResponse('served'))
  const ended = new Promise((resolve) => stream.onEnd(resolve))
  const send = () => {
    const served = new Promise((resolve) => (onResponse = resolve))
    stream.write(ping)
    return Promise.race([ended, served])
  }
  expect(await send()).toBe('served')
  await cluster.grant('tidb', '')
  expect(await send()).toBe('served')
  await cluster.grant('backup', '')
  expect(await send()).toMatchObject({ status: rpcStatus.unavailable })
})

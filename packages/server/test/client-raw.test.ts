// @module-tag slow
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CallRejectedError, createClient, UndeterminedError } from '@stratakv/client'
import { type RawClientFixture, rawClientCases } from '@stratakv/client/compliance'
import { connect } from '@stratakv/client/grpc'
import { type Logger, noTelemetry, silentLogger, systemClock, systemRandom } from '@stratakv/core'
import { InProcessServers, inProcessRpc } from '@stratakv/memory'
import { type Parts, StorageNode, type StorageNodeOptions } from '@stratakv/server'
import { describe, expect, it } from 'vitest'
import { anyPorts, serveTestNode } from './support/test-node.ts'

const clock = systemClock()
const random = systemRandom()

/** A client connected to a node in-process. */
async function inProcess(options: StorageNodeOptions): Promise<RawClientFixture> {
  const servers = new InProcessServers()
  const address = '127.0.0.1:20160'
  const listener: Parts['listener'] = ({ methods, defer }) => {
    const server = servers.serve(address, methods)
    defer(() => server.close())
    return { address }
  }
  const errors: unknown[] = []
  const logger: Logger = { ...silentLogger(), error: (...entry) => void errors.push(entry) }
  const node = await StorageNode.open({
    defaultApiVersion: 1,
    ...options,
    logger,
    config: { ...anyPorts, ...options.config },
    parts: { listener },
  })
  await node.serve()
  const { placementDriver } = node
  const rpc = inProcessRpc({ clock }, servers)
  const client = createClient({ rpc, placementDriver, clock, random, telemetry: noTelemetry() })
  return {
    client,
    async dispose() {
      await client.close()
      await node.close()
      expect(errors).toEqual([])
    },
  }
}

describe('in-process raw client on the memory engine', () => {
  rawClientCases(
    { describe, it, expect },
    { supports: { ttl: false, checksum: true }, create: () => inProcess({ config: { 'storage.engine': 'memory' } }) },
  )
})

describe('in-process raw client on RocksDB', () => {
  rawClientCases(
    { describe, it, expect },
    {
      supports: { ttl: false, checksum: true },
      async create() {
        const path = await mkdtemp(join(tmpdir(), 'stratakv-client-'))
        const subject = await inProcess({ dataDir: path })
        return {
          client: subject.client,
          async dispose() {
            await subject.dispose()
            await rm(path, { recursive: true })
          },
        }
      },
    },
  )
})

describe('raw client over gRPC', () => {
  rawClientCases(
    { describe, it, expect },
    {
      supports: { ttl: false, checksum: true },
      async create() {
        const served = await serveTestNode()
        const client = await connect({ pd: [served.endpoints.pd] })
        return {
          client,
          async dispose() {
            await client.close()
            await served[Symbol.asyncDispose]()
          },
        }
      },
    },
  )
})

describe('raw client over gRPC: an oversized write', () => {
  it('is rejected without failing other calls', async () => {
    await using served = await serveTestNode({ 'server.grpc-receive-size-max': 1 << 20 })
    await using client = await connect({ pd: [served.endpoints.pd] })
    await client.raw.put('first', 'v')
    const huge = client.raw.put('huge', new Uint8Array(2 << 20)).catch((error: unknown) => error)
    const others = Array.from({ length: 50 }, (_, index) => client.raw.put(`other-${index}`, 'v'))
    await Promise.all(others)
    expect(await huge).toBeInstanceOf(UndeterminedError)
    expect(((await huge) as UndeterminedError).cause).toBeInstanceOf(CallRejectedError)
    expect(await client.raw.get('huge')).toBe(undefined)
    expect(await client.raw.get('other-49')).toBeDefined()
  })
})

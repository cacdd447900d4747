import { noTelemetry, silentLogger } from '@stratakv/core'
import { PdConnection } from '@stratakv/grpc'
import { PdUnavailableError } from '@stratakv/grpc/pd-client'
import { InProcessServers, inProcessRpc } from '@stratakv/memory'
import { pdServices } from '@stratakv/pd-server/service'
import { seededRandom } from '@stratakv/testkit'
import { expect, it } from 'vitest'
import { sampleDriver } from './sample-driver.ts'

/** A connection whose PD has responded once and then become unreachable. */
async function interruptedConnection() {
  const { pd, clock } = await sampleDriver()
  const servers = new InProcessServers()
  const serve = () => servers.serve('127.0.0.1:2379', pdServices(pd, { clock, telemetry: noTelemetry() }))
  const deps = { rpc: inProcessRpc({ clock }, servers), clock, random: seededRandom(1), logger: silentLogger() }
  const connection = new PdConnection(deps, { endpoints: pd.clientUrls })
  const server = serve()
  await connection.client.clusterId()
  server.close()
  return { connection, client: connection.client, clock, serve }
}

it('retries every kind of PD call without limit during startup, and only then', async () => {
  const { connection, client, clock, serve } = await interruptedConnection()
  const started = connection.withStartupRetries(() =>
    Promise.all([client.allocateIds(1), client.timestamps(1), client.records.read('a')]),
  )
  await clock.advance(25_000)
  const server = serve()
  expect(await clock.settle(started, 2000)).toEqual([1, expect.any(BigInt), []])
  server.close()
  await expect(clock.settle(client.allocateIds(1), 11_000)).rejects.toThrow(PdUnavailableError)
})

it('stops waiting for PD when the startup is cancelled', async () => {
  const { connection, client, clock } = await interruptedConnection()
  let isCancelled = false
  const started = connection.withStartupRetries(
    () => client.allocateIds(1),
    () => isCancelled,
  )
  await clock.advance(15_000)
  isCancelled = true
  await expect(clock.settle(started, 2000)).rejects.toThrow(PdUnavailableError)
})

/**
 * Compares our gRPC server with grpc-go, frame by frame, for each way in which a call or a connection can end. Needs Go.
 * @module-tag long
 */
import { afterAll, beforeAll, expect, it } from 'vitest'
import { callScenarios } from './call-scenarios.ts'
import { connectionScenarios } from './connection-scenarios.ts'
import { differences } from './differences.ts'
import { FrameClient } from './frame-client.ts'
import type { Scenario } from './scenario.ts'
import { type GrpcGo, startGrpcGo, startOurServer, type WireServer } from './wire-servers.ts'

const scenarios = [...callScenarios, ...connectionScenarios]

let grpcGo: GrpcGo
beforeAll(async () => {
  grpcGo = await startGrpcGo()
})
afterAll(() => grpcGo?.close())

async function record(scenario: Scenario, server: WireServer): Promise<string[]> {
  const client = new FrameClient(server.port)
  await scenario.run(client, server)
  const frames = await client.close(grpcGo.decodeHeaders)
  await server.stop()
  return frames
}

it.each(scenarios.map((scenario) => [scenario.name, scenario] as const))('%s', async (name, scenario) => {
  const theirs = await record(scenario, await grpcGo.startServer(scenario.needsKeepalive ?? false))
  const ours = await record(scenario, await startOurServer())
  expect(theirs.join()).not.toContain('waited in vain')
  expect({ grpcGo: theirs, ours }).toEqual(differences[name] ?? { grpcGo: theirs, ours: theirs })
})

it('lists differences only for scenarios that exist', () => {
  expect(scenarios.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(differences)))
})

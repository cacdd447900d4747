import { systemClock, systemRandom } from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { StorageNode } from '@stratakv/server'
import { expect, it, onTestFinished } from 'vitest'
import { findUnavailableRanges } from '../src/doctor/region-probe.ts'

it.each([1, 2] as const)(
  'reports a region that PD lists as healthy but no store serves, with API V%s',
  async (version) => {
    const addresses = { 'server.addr': '127.0.0.1:0', 'embedded-pd.addr': '127.0.0.1:0' }
    await using node = await StorageNode.open({
      config: { ...addresses, 'storage.engine': 'memory', 'storage.api-version': version },
    })
    await node.serve()
    const clock = systemClock()
    const rpc = grpcRpc({ clock, random: systemRandom() })
    onTestFinished(() => rpc.close())
    const { placementDriver } = node.store
    expect(await findUnavailableRanges({ clock, rpc, placementDriver }, 20_000)).toEqual([])

    const { region, leader } = (await placementDriver.regionByKey(new Uint8Array(0)))!
    const unserved = { ...region, id: 9999, epoch: { version: 1000, confVer: 1 } }
    const flow = { bytesWritten: 0, keysWritten: 0, bytesRead: 0, keysRead: 0 }
    const size = { approximateSizeBytes: 0, approximateKeyCount: 0 }
    await placementDriver.regionHeartbeat({ region: unserved, leader: leader!, term: 1, ...flow, ...size })
    expect(await findUnavailableRanges({ clock, rpc, placementDriver }, 0)).toContain('region 9999 (stores 1)')
  },
)

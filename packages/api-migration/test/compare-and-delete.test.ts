import { seededRandom } from '@stratakv/core'
import * as pb from '@stratakv/proto/kvrpcpb'
import { simulatedClock } from '@stratakv/testkit'
import { createReferenceChecksum } from '@stratakv/wasm'
import { expect, it, onTestFinished } from 'vitest'
import { createRawCommands } from '../../tikv-service/src/raw-commands.ts'
import { openTestCluster } from '../../tikv-service/test/client-txn/test-cluster.ts'
import { createV2OnV1Handler } from '../src/v2-on-v1.ts'

it('rejects a compare-and-delete of API V2 during the migration instead of storing an empty value', async () => {
  const cluster = await openTestCluster(
    { clock: simulatedClock(), random: seededRandom(1) },
    { allowsAsyncCommit: true },
  )
  onTestFinished(() => cluster.close())
  const client = () => expect.unreachable('the request must not be forwarded')
  const raw = createRawCommands(
    createV2OnV1Handler({ kv: cluster.kv, checksum: createReferenceChecksum(), client }),
    (error) => {
      throw error
    },
  )
  const context = pb.Context.create({
    regionId: 2,
    regionEpoch: { confVer: 1, version: 1 },
    peer: { id: 3, storeId: 1, role: 0, isWitness: false },
    apiVersion: pb.APIVersion.V2,
  })
  const request = pb.RawCASRequest.create({ context, key: new TextEncoder().encode('r\0\0\0k'), delete: true })
  expect((await raw.rawCompareAndSwap(request)).error).toContain('delete is not supported')
})

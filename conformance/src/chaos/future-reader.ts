import { keyspaceKey } from '@stratakv/api-v2'
import {
  type ChannelSecurityOptions,
  type Clock,
  composeTimestamp,
  type Random,
  type Rpc,
  randomBelow,
  sleep,
  systemRandom,
} from '@stratakv/core'
import { grpcRpc } from '@stratakv/grpc/channel'
import { PdClient } from '@stratakv/grpc/pd-client'
import { tikvMethods } from '@stratakv/proto'
import { APIVersion, Context, GetRequest } from '@stratakv/proto/kvrpcpb'
import { encodeBytes } from '@stratakv/wasm'
import { keyOf, slotCount } from './history.ts'
import { kvKeyspace } from './kv-workload.ts'

const pauseMs = 20
const timeoutMs = 2000

export interface FutureReaderDeps {
  readonly pd: readonly string[]
  readonly security: ChannelSecurityOptions | undefined
  readonly clock: Clock
}

/**
 * Reads ahead of PD, as a client with a fast clock does. It reads in the keyspace of `@stratakv/kv` and in the default
 * keyspace, which share the stores, and uses keys that nobody writes.
 * @returns whether a region's leader has served or rejected such a read
 */
export async function readAheadOfPd(
  { pd: endpoints, security, clock }: FutureReaderDeps,
  random: Random,
  aheadMs: number,
  durationMs: number,
): Promise<boolean> {
  const deps = { clock, random: systemRandom() }
  const rpc = grpcRpc(deps, security && { security })
  const pd = new PdClient({ ...deps, rpc }, { endpoints, failFast: true })
  const deadline = clock.now() + durationMs
  let isAnswered = false
  const repeat = async (keyspace: string) => {
    while (clock.now() < deadline) {
      try {
        const key = `${keyOf('txn', randomBelow(random, slotCount), 0)}-unused`
        const read = await findLeader(rpc, pd, keyspace, key)
        while (clock.now() < deadline && (await read((await pd.timestamps(1)) + composeTimestamp(aheadMs, 0)))) {
          isAnswered = true
          await sleep(clock, pauseMs)
        }
      } catch {
        // Other faults are in effect. The run fails if no read is ever answered.
      }
      await sleep(clock, 10 * pauseMs)
    }
  }
  await Promise.all([kvKeyspace, 'DEFAULT', 'DEFAULT'].map(repeat))
  pd.close()
  await rpc.close()
  return isAnswered
}

/** @returns a function that reads the key from the current leader of its region, and is false after a region error */
async function findLeader(rpc: Rpc, pd: PdClient, keyspace: string, name: string) {
  const { id: keyspaceId } = (await pd.keyspace(keyspace))!
  const key = keyspaceKey('txn', keyspaceId, Buffer.from(name))
  const { region, leader } = (await pd.regionByKey(encodeBytes(key)))!
  const { address } = (await pd.store(leader!.storeId))!
  const peer = { id: leader!.id, storeId: leader!.storeId, role: 0, isWitness: false } as const
  const context = Context.create({ apiVersion: APIVersion.V2, regionId: region.id, regionEpoch: region.epoch, peer })
  return async (version: bigint) => {
    const request = GetRequest.create({ context, key, version })
    return (await rpc.unary(address, tikvMethods.kvGet, request, { timeoutMs })).regionError === undefined
  }
}

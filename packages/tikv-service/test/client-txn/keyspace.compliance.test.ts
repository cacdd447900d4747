// @module-tag slow
import { keyspaceKey, v2 } from '@stratakv/api-v2'
import { createClient } from '@stratakv/client'
import { txnClientCases } from '@stratakv/client/compliance'
import { noTelemetry, systemClock, systemRandom } from '@stratakv/core'
import { encodeBytes } from '@stratakv/wasm'
import { describe, expect, it } from 'vitest'
import { openTestCluster } from './test-cluster.ts'

const deps = { clock: systemClock(), random: systemRandom(), telemetry: noTelemetry() }
const keyspace = { id: 3, name: 'shop' }

describe('transactions of a keyspace in API V2, over four regions', () => {
  txnClientCases(
    { describe, it, expect },
    {
      async create() {
        const cluster = await openTestCluster(deps, { allowsAsyncCommit: true, apiVersion: v2() })
        for (const key of ['b', 'd', 'key 300']) {
          await cluster.kv.splitAt(encodeBytes(keyspaceKey('txn', keyspace.id, new TextEncoder().encode(key))))
        }
        const { placementDriver } = cluster
        const connect = () => createClient({ ...deps, rpc: cluster.connect(), placementDriver }, { keyspace })
        const [client, other] = [connect(), connect()]
        return {
          client,
          other,
          async dispose() {
            await client.close()
            await other.close()
            await cluster.close()
          },
        }
      },
    },
  )
})

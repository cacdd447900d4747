// @module-tag low-risk
// @module-tag long
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rawClientCases } from '@stratakv/client/compliance'
import { connect } from '@stratakv/client/grpc'
import { StorageNode } from '@stratakv/server'
import { sqliteNode } from '@stratakv-examples/sqlite-cluster'
import { describe, expect, it } from 'vitest'

// The node compliance suite checks what a client can expect from the node's socket.
rawClientCases(
  { describe, it, expect },
  {
    supports: { ttl: false, checksum: true },
    async create() {
      const dataDir = await mkdtemp(join(tmpdir(), 'sqlite-node-'))
      const anyPort = '127.0.0.1:0'
      const node = await StorageNode.open({
        ...sqliteNode({ dataDir, storeAddress: anyPort, pdAddress: anyPort, join: [] }),
        defaultApiVersion: 1,
      })
      const client = await connect({ pd: [(await node.serve()).pd] })
      return {
        client,
        async dispose() {
          await client.close()
          await node.close()
          await rm(dataDir, { recursive: true })
        },
      }
    },
  },
)

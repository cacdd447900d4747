import { systemClock, systemRandom } from '@stratakv/core'
import { clusterRecordsCompliance } from '@stratakv/core/compliance'
import { PdClient } from '@stratakv/grpc/pd-client'
import { InProcessServers, inProcessRpc } from '@stratakv/memory'
import { describe, expect, it } from 'vitest'
import { sampleCluster } from './sample-cluster.ts'

clusterRecordsCompliance(
  { describe, it, expect },
  {
    async create() {
      const cluster = await sampleCluster()
      const servers = new InProcessServers()
      const address = 'pd:2379'
      cluster.pd.setClientUrls([`http://${address}`])
      servers.serve(address, cluster.methods())
      const clock = systemClock()
      const rpc = inProcessRpc({ clock }, servers)
      const client = new PdClient({ rpc, clock, random: systemRandom() }, { endpoints: [address] })
      return {
        records: client.records,
        async dispose() {
          client.close()
          await rpc.close()
          await cluster.pd.close()
        },
      }
    },
  },
)

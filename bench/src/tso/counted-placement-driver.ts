// A child process with a PD that reports its resource usage. `tso.ts` starts it and controls it over IPC.
import { MiB, noTelemetry, systemClock, systemRandom } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { startRpcServer } from '@stratakv/grpc'
import { openPlacementDriver } from '@stratakv/pd-server'
import { pdServices } from '@stratakv/pd-server/service'
import { countingFileSystem } from '@stratakv/testkit'

/** The resource usage of the process since it started. */
export interface Usage {
  /** User and system time of all threads. */
  readonly cpuSeconds: number
  /** Number of file system sync calls. */
  readonly durableWriteCount: number
}

const clock = systemClock()
const telemetry = noTelemetry()
const fs = countingFileSystem(createNodeFileSystem(), { maxLogEntries: 1 })
const placementDriver = await openPlacementDriver(
  { fs, clock, random: systemRandom(), telemetry },
  { directory: `${process.argv[2]!}/pd`, clientUrls: [] },
)
const server = await startRpcServer(
  {
    clock,
    methods: pdServices(placementDriver, { clock, telemetry }),
    onUnexpectedError: (path, error) => console.error(path, error),
  },
  { host: '127.0.0.1', port: 0, maxReceiveBytes: MiB(150), maxConcurrentStreams: 1024 },
)
const address = `127.0.0.1:${server.port}`
placementDriver.setClientUrls([`http://${address}`])

function usage(): Usage {
  const { user, system } = process.cpuUsage()
  return { cpuSeconds: (user + system) / 1e6, durableWriteCount: fs.counts.sync }
}

process.on('message', async (message: 'usage' | 'stop') => {
  if (message === 'usage') process.send!(usage())
  else {
    await server.close(0)
    await placementDriver.close()
    process.disconnect()
  }
})
process.send!({ address })

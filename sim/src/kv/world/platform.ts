import { type FileSystem, type Logger, sleep } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import type { Parts } from '@stratakv/server'
import { createChecksum } from '@stratakv/wasm'
import { withRuntime } from '../../../../packages/server/src/runtime/runtime.ts'
import { openLoggedEngine } from '../../world/logged-engine.ts'
import type { Platform } from './process-code.ts'
import type { SharedDisk } from './shared-disk.ts'
import { type SimulatedProcess, systemError } from './simulated-process.ts'
import { SocketRpc, type SocketRpcDeps, startSocketServer } from './socket-rpc.ts'
import type { SimulatedSocket, SocketFile } from './unix-socket.ts'

export interface PlatformDeps {
  readonly disk: SharedDisk
  readonly socketFile: SocketFile
  readonly logger: Logger
  count(event: string): void
}

/** Lists everything that is simulated for the code of a process. */
export function createPlatform(deps: PlatformDeps, process: SimulatedProcess): Platform {
  const { disk, socketFile, logger } = deps
  const { pid, clock, random } = process
  const fileSystem = disk.createFileSystem(process)

  const parts: Parts = {
    random: () => random,
    fileSystem: () => fileSystem,
    engine: ({ directory }) => openLoggedEngine({ fileSystem, checksum: createChecksum() }, directory),
    eventLoop: () => ({ schedule: clock.immediate }),
  }
  // They are not passed to `open`, because a takeover has other steps if the application has custom parts.
  let nodeCount = 0
  const withSimulatedParts: typeof withRuntime = async (options, assemble) => {
    const node = await withRuntime({ ...options, logger, parts: { ...options.parts, ...parts } }, assemble)
    logger.info(`process ${pid} is the owner`)
    deps.count(nodeCount++ === 0 ? 'new owners' : 'node restarts within a process')
    return node
  }

  return {
    process: {
      pid,
      platform: 'linux',
      env: {},
      on() {},
      off() {},
      emitWarning: (warning: unknown) => logger.warn(`process ${pid}: ${errorMessage(warning)}`),
    },
    overrides: {
      ...fileOverrides(process, fileSystem),
      'node:net': {
        connect: () => socketFile.connect(process),
        createServer: (accept: (socket: SimulatedSocket) => void) => socketFile.createServer(process, accept),
      },
      '@stratakv/core': { systemRandom: () => random },
      '@stratakv/core/internal': { embeddedClock: () => clock },
      './kv/src/compile-cache.ts': { enableCompileCache() {} },
      '@stratakv/grpc': { startRpcServer: startSocketServer },
      '@stratakv/grpc/channel': { grpcRpc: (rpcDeps: SocketRpcDeps) => new SocketRpc(rpcDeps) },
      './server/src/runtime/runtime.ts': { withRuntime: withSimulatedParts },
    },
  }
}

/** The calls that bypass the node's file system. Except for `access`, they concern the lock file and the socket file. */
function fileOverrides({ scheduler }: SimulatedProcess, fileSystem: FileSystem): Platform['overrides'] {
  const identity = { dev: 1n, ino: 1n }
  const complete = () => sleep(scheduler, 0.1)
  const stat = () => complete().then(() => identity)
  const access = async (path: string) => {
    await complete()
    if ((await fileSystem.stat(path)) === undefined) throw systemError('ENOENT', 'access')
  }

  return {
    'node:fs': { lstatSync: () => identity, unlinkSync() {} },
    'node:fs/promises': { access, stat, lstat: stat, unlink: complete },
    '@stratakv/file-io/internal': { renameWithRetry: complete },
  }
}

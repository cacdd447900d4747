import { type Checksum, EngineCorruptionError, type KvEngine, type RaftLogEngine } from '@stratakv/core'
import { withComponent } from '@stratakv/core/internal'
import { createMemoryEngine, createMemoryRaftLog } from '@stratakv/memory'
import type { Codecs } from '@stratakv/raft-engine/internal/verify-codecs'
import { storeIdentKey } from '@stratakv/raftstore'
import { createChecksum, createCompressor } from '@stratakv/wasm'
import { CompositionError } from '../config/composition-error.ts'
import {
  customEngineDirectory,
  customLogDirectory,
  type DataDirectory,
  engineDirectory,
  isEmptyOrMissing,
  raftDbDirectory,
  raftEngineDirectory,
  raftLogDirectory,
  recordedEngine,
} from '../data-directory/data-directory.ts'
import { openDefaultEngine, selectEngine } from '../parts/default-engine.ts'
import { diskShare } from '../parts/disk-share.ts'
import type { EngineImplementation } from '../parts/implementations.ts'
import { lazyImports } from '../parts/lazy-imports.ts'
import { blamePart, createPart, type DirectoryContext } from '../parts/parts.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'

/** Where a store keeps its data and its Raft log. */
export interface Engines {
  readonly engine: KvEngine
  readonly engineImplementation: EngineImplementation
  readonly raftLog: RaftLogEngine
  readonly checksum: Checksum
  /** Returns the subdirectories of the data directory that must exist when the node restarts. */
  requiredDirectories(pdDirectories: readonly string[]): Promise<string[]>
}

/** @param directory `undefined` for an in-memory node @throws CompositionError, SERVER_ENGINE_MISMATCH, engine errors */
export async function openEngines(runtime: NodeRuntime, directory: DataDirectory | undefined): Promise<Engines> {
  const { parts, context } = runtime
  const checksum = await createPart(parts, 'checksum', context, () => createChecksum())
  // Without custom codecs, Raft Engine runs its own WebAssembly kernels directly on its buffers.
  const codecs = {
    ...(parts.checksum && { checksum }),
    ...(parts.compressor && { compressor: await createPart(parts, 'compressor', context, createCompressor) }),
  }
  for (const [name, codec] of Object.entries(codecs)) {
    const { verifyCodecs } = await lazyImports.verifyCodecs()
    await blamePart(name, () => verifyCodecs({ [name]: codec }))
  }

  const { engine, implementation } = await openEngine(runtime, directory)
  const engineDirectoryName = implementation.name === 'custom' ? customEngineDirectory : engineDirectory
  const { raftLog, name } = await openRaftLog(runtime, directory, codecs)

  const requiredDirectories = async (pdDirectories: readonly string[]) => {
    const isUsed = async (subdirectory: string) =>
      !(await isEmptyOrMissing(context.fileSystem, `${directory!.path}/${subdirectory}`))
    // A custom part may keep its files elsewhere.
    const hasLog = name !== customLogDirectory || (await isUsed(name))
    return [
      ...((await isUsed(engineDirectoryName)) ? [engineDirectoryName] : []),
      ...pdDirectories,
      ...(hasLog ? [name] : []),
    ]
  }
  return { engine, engineImplementation: implementation, raftLog, checksum, requiredDirectories }
}

async function openEngine(runtime: NodeRuntime, directory: DataDirectory | undefined) {
  const { fileSystem } = runtime.context
  const config = runtime.context.config.current
  let implementation = { name: 'custom' } as EngineImplementation
  const context = await directoryContext(runtime, 'engine', directory && `${directory.path}/${customEngineDirectory}`)
  const engine = await createPart(runtime.parts, 'engine', context, async () => {
    implementation = { name: 'memory' }
    if (directory === undefined) return createMemoryEngine()
    const selected = await selectEngine(config, await recordedEngine(fileSystem, directory.path))
    implementation = selected
    await directory.claimEngine(selected.name)
    if (selected.fallbackReason !== undefined) reportFallback(runtime, directory, selected.fallbackReason)
    const { capacityBytes: diskCapacityBytes } = await diskShare(fileSystem, directory.path, config)
    const logger = withComponent(runtime.context.logger, 'engine')
    return openDefaultEngine(selected.name, {
      path: directory.enginePath,
      config,
      budgets: runtime.budgets,
      diskCapacityBytes,
      logger,
    })
  })

  const invalid = (reason: string) => new CompositionError('part engine', reason)
  if (directory === undefined) {
    if (!engine.supports.durable) return { engine, implementation }
    throw invalid('it is durable, but storage.engine = "memory" keeps the Raft log and snapshots in memory')
  }
  if (!engine.supports.durable)
    throw invalid('it is not durable, but the node has a data directory: set storage.engine = "memory"')
  if (implementation.name === 'custom') await directory.claimEngine('custom')

  if (directory.clusterId === undefined || (await engine.get('default', storeIdentKey)) !== undefined)
    return { engine, implementation }
  if (runtime.parts.engine === undefined)
    throw new EngineCorruptionError(directory.enginePath, 'the store identity is missing: run "stratakv doctor"')
  throw invalid(`it is empty, but ${directory.path} holds a store: use the engine that the store was created with`)
}

function reportFallback({ options, context }: NodeRuntime, { path }: DataDirectory, reason: string): void {
  const message = `${path} is created with the slower, portable SQLite engine, and keeps it. ${reason}`
  if (options.logger === undefined) process.emitWarning(message, { code: 'KV_PORTABLE_ENGINE' })
  else context.logger.warn(message)
}

async function openRaftLog(runtime: NodeRuntime, directory: DataDirectory | undefined, codecs: Codecs) {
  const { parts, context } = runtime
  const config = context.config.current
  const rejectIfLogIn = (...names: string[]) => {
    const name = names.find((each) => directory?.requiredDirectories.includes(each))
    if (name === undefined) return
    const reason = `the Raft log in ${directory!.path}/${name} was written by a different log engine`
    throw new CompositionError('part raftLog', reason)
  }

  let name: string = customLogDirectory
  const logContext = await directoryContext(runtime, 'raftLog', directory && `${directory.path}/${name}`)
  const raftLog = await createPart(parts, 'raftLog', Object.assign(logContext, codecs), async () => {
    if (parts.compressor && (directory === undefined || !config['raft-engine.enable']))
      throw new CompositionError('part compressor', 'only Raft Engine compresses data, and this node does not use it')
    name = raftLogDirectory(config)
    if (directory === undefined) return createMemoryRaftLog()
    rejectIfLogIn(customLogDirectory)
    const { fileSystem: fs, clock, telemetry, logger } = context
    const logs = await import('../parts/open-raft-log.ts')
    return logs.openRaftLog(
      { fs, clock, telemetry, logger: withComponent(logger, 'engine'), ...codecs },
      directory,
      config,
    )
  })

  if (name === customLogDirectory) rejectIfLogIn(raftEngineDirectory, raftDbDirectory)
  if (directory !== undefined && !raftLog.supports.durable)
    throw new CompositionError('part raftLog', 'it is not durable, so a restart would keep the data but lose the log')
  return { raftLog, name }
}

async function directoryContext(
  { parts, context }: NodeRuntime,
  part: 'engine' | 'raftLog',
  path: string | undefined,
): Promise<DirectoryContext> {
  if (parts[part] !== undefined && path !== undefined) await context.fileSystem.createDirectory(path)
  return {
    ...context,
    get directory() {
      if (path !== undefined) return path
      throw new CompositionError(`part ${part}`, 'it needs a directory, but storage.engine = "memory" has none')
    },
  }
}

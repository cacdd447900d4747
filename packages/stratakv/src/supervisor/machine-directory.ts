import { mkdir, readdir, readFile, rm, rmdir, writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { resolve, sep } from 'node:path'
import { type FileLock, type Logger, systemRandom } from '@stratakv/core'
import { createNodeFileSystem } from '@stratakv/file-io'
import { openHandle, renameWithRetry } from '@stratakv/file-io/internal'
import { type Config, productVersion } from '@stratakv/server'
import {
  dataDirectoryIncompleteError,
  foreignDataDirectoryError,
  lockDirectory,
  markerFileName,
  readMarker,
  readPlacementDriverRecords,
  validateMarker,
} from '@stratakv/server/internal'
import { CommandError } from '../command-error.ts'
import { storeDirectory, storeName } from './store-configs.ts'

/*
 * <data-dir>/STORES                  the MachineState
 * <data-dir>/LOCK                    locked while the supervisor runs
 * <data-dir>/pd/                     the embedded PD
 * <data-dir>/store-N/                the data directory of one store
 * <data-dir>/store-N.removed-ID/     a store that PD has removed although it still had replicas
 *
 * A change that takes several steps begins by creating one of the following, and the next start finishes it:
 *
 * <data-dir>/store-1.new/            the files of a single node are being moved here
 * <data-dir>/store-N.deleting/       is being deleted, with its Raft log in raft-engine.dir
 * <data-dir>/store-N.removing-ID/    is becoming store-N.removed-ID, with its Raft log in raft-engine.dir
 */
const stateFileName = 'STORES'
const newFirstStore = 'store-1.new'
const machineEntry = /^(LOCK|STORES(\.new)?|pd(\..*)?|store-\d+(\..*)?|lost\+found)$/

/** The contents of the file `STORES`, as JSON. */
export interface MachineState {
  /** The default `host` label. It must not change between starts, as the host name of a container does. */
  readonly host: string
  /** The last value of `--stores`. */
  readonly storeCount: number
  /** The advertised port of the first store at the last start. */
  readonly port?: number
  /** True if PD ran in the supervisor at the last start. */
  readonly hasPd?: boolean
  /** The ids of the stores that the supervisor has set offline, by number. */
  readonly removing: Readonly<Record<number, number>>
}

/** The suffix keeps apart machines that have the same name. */
export function newHostLabel(): string {
  return `${hostname().replace(/[^-\w.]/g, '-')}-${systemRandom().uint32().toString(16)}`
}

const isMissing = (error: unknown) => ['ENOENT', 'ENOTDIR'].includes(Object(error).code)
const list = (path: string) =>
  readdir(path).catch((error): string[] | Promise<never> => (isMissing(error) ? [] : Promise.reject(error)))

/** Returns `undefined` if the directory has never been used with `--stores`. @throws STRATAKV_MACHINE_STATE */
export async function readMachineState(directory: string): Promise<MachineState | undefined> {
  const path = `${directory}/${stateFileName}`
  try {
    const state: MachineState = JSON.parse(await readFile(path, 'utf8'))
    if (
      typeof state.host === 'string' &&
      Number.isInteger(state.storeCount) &&
      state.storeCount > 0 &&
      state.removing instanceof Object
    )
      return state
    throw new Error('a field is missing')
  } catch (cause) {
    if (isMissing(cause)) return undefined
    throw new CommandError(
      'STRATAKV_MACHINE_STATE',
      `cannot read ${path} (${cause}): delete it, and start with --stores`,
      { cause },
    )
  }
}

/** The numbers of the stores that have a directory, in ascending order. */
export async function listStores(directory: string): Promise<number[]> {
  const numbers = (await list(directory)).map((name) => Number(/^store-([1-9]\d?\d?)$/.exec(name)?.[1]))
  return numbers.filter((number) => number > 0).sort((left, right) => left - right)
}

/** The last value of `--stores`, also if the file that records it is lost. `undefined` for a single node. */
export async function lastStoreCount(directory: string): Promise<number | undefined> {
  return (await readMachineState(directory))?.storeCount ?? (await listStores(directory)).at(-1)
}

/** The locked data directory of `stratakv server --stores`. PD and each store have a subdirectory of their own. */
export class MachineDirectory {
  readonly path: string
  /** `raft-engine.dir`, which has a subdirectory for each store. Empty if the logs are in the stores' directories. */
  readonly #logPath: string
  readonly #logger: Logger
  readonly #lock: FileLock
  #state!: MachineState

  private constructor(config: Config, logger: Logger, lock: FileLock) {
    this.path = config['storage.data-dir']
    this.#logPath = config['raft-engine.dir']
    this.#logger = logger
    this.#lock = lock
  }

  /**
   * Opens or creates the directory. The files of a single node become the first store.
   *
   * @param configFile is never moved, like every path that the configuration names
   * @throws DataDirectoryInUseError, SERVER_FOREIGN_DATA_DIRECTORY, SERVER_DATA_DIRECTORY_TOO_NEW, SERVER_MARKER_CORRUPTION,
   * SERVER_DATA_DIRECTORY_INCOMPLETE, STRATAKV_MACHINE_STATE
   */
  static async open(config: Config, configFile: string | undefined, logger: Logger): Promise<MachineDirectory> {
    const fs = createNodeFileSystem()
    const path = config['storage.data-dir']
    if ((await fs.stat(path))?.kind === 'file') throw foreignDataDirectoryError(path, 'it is a file')
    const created = await mkdir(path, { recursive: true, mode: 0o700 })
    const directory = new MachineDirectory(config, logger, await lockDirectory(fs, path))
    try {
      // A new directory is durable only once its parent is synced.
      for (let each = resolve(path); each.startsWith(resolve(created ?? path)) && each !== resolve(each, '..');) {
        each = resolve(each, '..')
        await syncDirectory(each)
      }
      await directory.#load(config, configFile)
      return directory
    } catch (error) {
      await directory.release()
      throw error
    }
  }

  get state(): MachineState {
    return this.#state
  }

  async save(changes: Partial<MachineState>): Promise<void> {
    this.#state = { ...this.#state, ...changes }
    const path = `${this.path}/${stateFileName}`
    await writeFile(`${path}.new`, `${JSON.stringify(this.#state)}\n`, { flush: true })
    await renameWithRetry(`${path}.new`, path)
    await syncDirectory(this.path)
  }

  /**
   * Replaces the directory of a stopped store with an empty one. Its files are deleted only if it has no replicas.
   * @param store what the store itself has reported, after PD had removed it
   */
  async discard(number: number, store: { readonly storeId: number; readonly replicaCount: number }): Promise<void> {
    const path = storeDirectory(this.path, number)
    await renameWithRetry(path, store.replicaCount === 0 ? `${path}.deleting` : `${path}.removing-${store.storeId}`)
    await syncDirectory(this.path)
    await this.#finishDiscards()
  }

  /** Removes the empty directory that {@link MachineDirectory.discard} has left. */
  removeEmpty(number: number): Promise<void> {
    return rmdir(storeDirectory(this.path, number))
  }

  /**
   * Checks that the stores beyond `storeCount` have their directories, without which their regions cannot be moved.
   * @throws STRATAKV_MACHINE_STATE
   */
  async checkSurplusExists(storeCount: number): Promise<void> {
    const existing = await listStores(this.path)
    for (let number = storeCount + 1; number <= this.#state.storeCount; number++) {
      if (existing.includes(number)) continue
      throw new CommandError(
        'STRATAKV_MACHINE_STATE',
        `${storeDirectory(this.path, number)} is missing, so --stores cannot remove its store: restore it, or start with ` +
          `--stores ${this.#state.storeCount}, remove the store from PD, and create an empty directory in its place`,
      )
    }
  }

  release(): Promise<void> {
    return this.#lock.release()
  }

  async #load(config: Config, configFile: string | undefined): Promise<void> {
    const state = await readMachineState(this.path)
    const [names, stores] = [await list(this.path), await listStores(this.path)]
    const isSingleNode = names.includes(markerFileName)
    const foreign = names.find((name) => !machineEntry.test(name))
    const isNew = state === undefined && stores.length === 0
    if (isNew && !isSingleNode && foreign !== undefined)
      throw foreignDataDirectoryError(this.path, `it contains ${foreign} but no ${markerFileName} file`)
    if (isSingleNode && stores.includes(1))
      throw foreignDataDirectoryError(this.path, `it has both a ${markerFileName} file and ${storeName(1)}`, {
        advice: 'Move one of the two stores away',
      })
    await this.#checkPd(config, ['', newFirstStore, ...stores.map(storeName)])
    if (isNew || isSingleNode) await mkdir(`${this.path}/${newFirstStore}`, { recursive: true, mode: 0o700 })
    this.#state = state ?? { host: newHostLabel(), storeCount: Math.max(1, ...stores), removing: {} }
    await this.save({})
    const paths = Object.entries(config).flatMap(([key, value]) => (/(dir|path|filename)$/.test(key) ? `${value}` : []))
    if ((await list(this.path)).includes(newFirstStore))
      await this.#adoptSingleNode([configFile ?? '', ...paths].filter(Boolean))
    await this.#finishDiscards()
  }

  /** An embedded PD without its data would create another cluster. A member gets its data from the other members. */
  async #checkPd(config: Config, storeNames: readonly string[]): Promise<void> {
    const fs = createNodeFileSystem()
    const isOnlyPd = config['pd.endpoints'].length + config['embedded-pd.join'].length === 0
    const isPdLost = isOnlyPd && (await readPlacementDriverRecords(fs, `${this.path}/pd`)) === undefined
    for (const name of storeNames) {
      const path = resolve(this.path, name)
      const found = await readMarker(fs, path)
      if (found === undefined) continue
      const { clusterId } = validateMarker(path, found, productVersion)
      if (isPdLost && clusterId !== undefined)
        throw dataDirectoryIncompleteError(this.path, `${this.path}/pd`, clusterId)
    }
  }

  async #adoptSingleNode(namedPaths: readonly string[]): Promise<void> {
    const isNamed = (path: string) =>
      namedPaths.some((named) => `${resolve(named)}${sep}`.startsWith(`${resolve(path)}${sep}`))
    const move = async (from: string, names: readonly string[], to: string) => {
      if (names.length === 0) return
      await mkdir(to, { recursive: true, mode: 0o700 })
      for (const name of names) await renameWithRetry(`${from}/${name}`, `${to}/${name}`)
      for (const path of [to, from]) await syncDirectory(path)
    }

    const target = `${this.path}/${newFirstStore}`
    const names = (await list(this.path)).filter((name) => !machineEntry.test(name) && !isNamed(`${this.path}/${name}`))
    // The marker goes first, so that no single node can open the rest.
    await move(
      this.path,
      names.filter((name) => name === markerFileName),
      target,
    )
    await move(
      this.path,
      names.filter((name) => name !== markerFileName),
      target,
    )

    // Without a marker, this is a new machine, and the files in raft-engine.dir are not its own.
    if (this.#logPath !== '' && (await list(target)).includes(markerFileName)) {
      const logFiles = (await list(this.#logPath)).filter((name) => /\.(raftlog|rewrite|torn)|^BOUNDS/.test(name))
      await move(this.#logPath, logFiles, storeDirectory(this.#logPath, 1))
    }

    await renameWithRetry(target, storeDirectory(this.path, 1))
    await syncDirectory(this.path)
  }

  async #finishDiscards(): Promise<void> {
    for (const name of await list(this.path)) {
      const [, store, keptId] = /^(store-\d+)\.(?:deleting|removing-(\d+))$/.exec(name) ?? []
      if (store === undefined) continue
      // An old copy of a directory can bring back a store that was already kept once.
      const taken = await list(this.path)
      let keptName = `${store}.removed-${keptId}`
      for (let copy = 2; taken.includes(keptName); copy++) keptName = `${store}.removed-${keptId}.${copy}`
      const discard = async (parent: string, entry: string) => {
        if (keptId === undefined) await rm(`${parent}/${entry}`, { recursive: true })
        else await renameWithRetry(`${parent}/${entry}`, `${parent}/${keptName}`)
        await syncDirectory(parent)
      }
      if (this.#logPath !== '' && (await list(this.#logPath)).includes(store)) await discard(this.#logPath, store)
      await mkdir(`${this.path}/${store}`, { recursive: true, mode: 0o700 })
      await discard(this.path, name)
      if (keptId === undefined) continue
      this.#logger.error(
        'PD has removed a store that still has replicas, so its files are kept: delete them if `stratakv doctor --pd` finds no problem',
        { storeId: Number(keptId), directory: `${this.path}/${keptName}` },
      )
    }
  }
}

async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return
  const handle = await openHandle(path, 'r')
  await handle.sync().finally(() => handle.close())
}

import { open, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { StrataError, systemRandom } from '@stratakv/core'
import { storeDirectory } from './store-configs.ts'

const fileName = 'STORES'

/** Identifies the store in a directory, so that the directory is deleted only once PD has removed that very store. */
export interface RemovedStore {
  readonly storeId: number
  readonly clusterId: string
}

/** The contents of the file `STORES`, as JSON. */
export interface MachineState {
  /** The default `host` label. It must not change between starts, as the host name of a container does. */
  readonly host: string
  /** The last value of `--stores`. */
  readonly storeCount: number
  /** The advertised port of the first store at the last start. */
  readonly port?: number
  /** The stores whose removal has begun, by number. */
  readonly removing: Readonly<Record<number, RemovedStore>>
}

class MachineStateError extends StrataError {
  readonly code = 'STRATAKV_MACHINE_STATE'
}

/** The suffix keeps apart machines that have the same name. */
export function newHostLabel(): string {
  return `${hostname().replace(/[^-\w.]/g, '-')}-${systemRandom().uint32().toString(16)}`
}

const isMissing = (error: unknown) => ['ENOENT', 'ENOTDIR'].includes(Object(error).code)

/** Returns `undefined` if the directory has never been used with `--stores`. @throws MachineStateError */
export async function readMachineState(directory: string): Promise<MachineState | undefined> {
  const path = `${directory}/${fileName}`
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
    throw new MachineStateError(`cannot read ${path} (${cause}): delete it, and start with --stores`, { cause })
  }
}

export async function writeMachineState(directory: string, state: MachineState): Promise<void> {
  const path = `${directory}/${fileName}`
  await writeFile(`${path}.new`, `${JSON.stringify(state)}\n`, { flush: true })
  await rename(`${path}.new`, path)
  if (process.platform === 'win32') return
  const handle = await open(directory, 'r')
  await handle.sync().finally(() => handle.close())
}

/** The numbers of the stores beyond the first that have a directory. */
export async function listExtraStores(directory: string): Promise<number[]> {
  const names = await readdir(directory).catch((error) => (isMissing(error) ? [] : Promise.reject(error)))
  return names.map((name) => Number(/^store-([1-9]\d?\d?)$/.exec(name)?.[1])).filter((number) => number > 1)
}

/** @param directories the data directory, and `raft-engine.dir` or an empty string */
export async function deleteStore(directories: readonly string[], number: number): Promise<void> {
  for (const directory of directories)
    if (directory !== '') await rm(storeDirectory(directory, number), { recursive: true, force: true })
}

/** The number of stores for a start without `--stores`; `undefined` if the directory has never been used with it. */
export async function lastStoreCount(directory: string): Promise<number | undefined> {
  const state = await readMachineState(directory)
  const extraStores = await listExtraStores(directory)
  return state?.storeCount ?? (extraStores.length === 0 ? undefined : Math.max(...extraStores))
}

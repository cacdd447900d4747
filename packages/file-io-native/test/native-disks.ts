import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  findNativeFileSystem,
  type NativeFileSystem,
  type NativeFileSystemOptions,
  NativeUnavailableError,
  openNativeFileSystem,
} from '@stratakv/file-io-native'
import { describe } from 'vitest'

/** Why there is no binary to test, or undefined if there is one. */
const unavailableReason = findUnavailableReason()

function findUnavailableReason(): string | undefined {
  try {
    void openNativeFileSystem().close()
    return undefined
  } catch (error) {
    if (error instanceof NativeUnavailableError) return error.reason
    throw error
  }
}

/** Like `describe`, for tests that need the binary. Without it they are skipped, and their name says why. */
export function describeNative(name: string, body: () => void): void {
  if (unavailableReason === undefined) describe(name, body)
  else describe.skip(`${name} (skipped: ${unavailableReason})`, body)
}

interface Configuration {
  readonly name: string
  readonly options: NativeFileSystemOptions
}

/** Options for all backends and for special cases. */
const allConfigurations: readonly Configuration[] = [
  { name: 'native', options: { backend: 'native' } },
  { name: 'native with one thread', options: { backend: 'native', threadCount: 1 } },
  { name: 'native-direct', options: { backend: 'native-direct' } },
  { name: 'native-uring', options: { backend: 'native-uring' } },
  { name: 'native-uring with a ring of two entries', options: { backend: 'native-uring', ringEntryCount: 2 } },
  // No kernel allows so many entries, so this tests what happens when io_uring is rejected.
  { name: 'native-uring, rejected by the kernel', options: { backend: 'native-uring', ringEntryCount: 65_536 } },
]

/** The configurations that work on this system. Without a binary these are all, so that their tests are listed as skipped. */
export const configurations = allConfigurations.filter(
  ({ options }) => unavailableReason !== undefined || findAndClose(options),
)

function findAndClose(options: NativeFileSystemOptions): boolean {
  const found = findNativeFileSystem(options)
  void found?.close()
  return found !== undefined
}

export interface NativeDiskUnderTest {
  readonly fs: NativeFileSystem
  readonly root: string
  dispose(): Promise<void>
}

/** Creates an empty temporary directory and opens a file system for it. */
export async function nativeDisk(options: NativeFileSystemOptions = {}): Promise<NativeDiskUnderTest> {
  const root = await mkdtemp(join(tmpdir(), 'stratakv-native-'))
  const fs = openNativeFileSystem(options)
  const dispose = async () => {
    await fs.close()
    await rm(root, { recursive: true, force: true })
  }
  return { fs, root, dispose }
}

import type { FileSystem } from '../src/file-system.ts'
import type { DefineDiskTest } from './file-system-fixture.ts'
import { fileIoTests } from './file-system-io.ts'
import { fileNamespaceTests } from './file-system-namespace.ts'
import { filePowerFailureTests } from './file-system-power-failure.ts'
import { fileSpaceAndLockTests } from './file-system-space.ts'
import type { TestApi } from './test-api.ts'

/** The file system under test. */
export interface FileSystemUnderTest {
  readonly fs: FileSystem
  /**
   * Path of an empty directory that only this test uses, without a trailing `/`. If `simulatePowerFailure` is provided,
   * the entry for this directory in its parent must already be durable.
   */
  readonly root: string
  dispose(): Promise<void>
  /**
   * Returns a copy of the disk as it might be after a power failure right now. Each call may produce a different
   * outcome, and `fs` is unaffected. If omitted, durability is not tested.
   */
  simulatePowerFailure?(): Promise<FileSystem>
}

/** Tells `fileSystemCompliance` how to create the implementation under test. */
export interface FileSystemComplianceOptions {
  /** Called once for each test. */
  create(): Promise<FileSystemUnderTest>
  /**
   * True if the test has the disk to itself, so that the suite can compare `diskSpace` before and after a call.
   * Default: false.
   */
  readonly exclusiveDisk?: boolean
  /** True if the fixture provides `simulatePowerFailure`. Default: false. */
  readonly supportsPowerFailure?: boolean
}

/**
 * Compliance suite for {@link FileSystem} implementations and wrappers: I/O, directory operations, sizes, locks and
 * errors. If the fixture can simulate a power failure, it also tests durability.
 */
export function fileSystemCompliance(t: TestApi, options: FileSystemComplianceOptions): void {
  t.describe('file system compliance', () => {
    const diskTest: DefineDiskTest = (name, body) => {
      t.it(name, async () => {
        const { fs, root, dispose, simulatePowerFailure } = await options.create()
        try {
          await body({ fs, root, pathOf: (path) => `${root}/${path}`, simulatePowerFailure })
        } finally {
          await dispose()
        }
      })
    }
    diskTest('declares each of its capabilities', async ({ fs }) => {
      const { link, allocate, durable } = fs.supports
      t.expect([typeof link, typeof allocate, typeof durable]).toEqual(['boolean', 'boolean', 'boolean'])
    })
    fileIoTests(t, diskTest)
    fileNamespaceTests(t, diskTest)
    fileSpaceAndLockTests(t, diskTest, options.exclusiveDisk ?? false)
    if (options.supportsPowerFailure ?? false) filePowerFailureTests(t, diskTest)
  })
}

import { createRequire } from 'node:module'
import type { Reporter, TestCase } from 'vitest/node'

/** Vitest loads its config without our export condition, so this cannot use `@stratakv/rocksdb-engine`. */
export function canLoadRocksdb(): boolean {
  const require = createRequire(import.meta.url)
  return ['', '-glibc', '-musl'].some((libc) => {
    try {
      return require(`@harperfast/rocksdb-js-${process.platform}-${process.arch}${libc}`)
    } catch {
      return false
    }
  })
}

/** Names the files whose tests have the tag `rocksdb`, in a run that skips them. */
export class RocksdbSkipReporter implements Reporter {
  readonly #counts = new Map<string, number>()

  onTestCaseResult({ tags, module }: TestCase): void {
    const file = module.relativeModuleId
    if (tags.includes('rocksdb')) this.#counts.set(file, (this.#counts.get(file) ?? 0) + 1)
  }

  onTestRunEnd(): void {
    const lines = [...this.#counts].sort().map(([file, count]) => `  ${file}: ${count}`)
    console.warn(
      `\nRocksDB does not load here, so nodes have used SQLite. Tests skipped for that reason:\n${lines.join('\n') || '  none'}`,
    )
  }
}

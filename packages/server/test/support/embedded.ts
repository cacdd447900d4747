import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@stratakv/core'
import { EmbeddedDatabase, type EmbeddedOptions } from '@stratakv/server/internal/embedded'
import { onTestFinished, vi } from 'vitest'
import { LocalNode } from '../../src/embedded/local-node.ts'

export const key = Uint8Array.of(1)

export function temporaryDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'stratakv-embedded-'))
  onTestFinished(() => rmSync(path, { recursive: true, force: true, maxRetries: 5 }))
  return path
}

/** Opens a database with one key. It is closed after the test at the latest. */
export async function openEmbedded(directory: string | undefined, options: Partial<EmbeddedOptions> = {}) {
  const database = await EmbeddedDatabase.open(directory, { clock: systemClock(), ...options })
  let closing: Promise<void> | undefined
  const close = () => (closing ??= database.close())
  onTestFinished(close)
  return {
    database,
    close,
    put: (value: number) => database.client.txn((txn) => txn.put(key, Uint8Array.of(value))),
    get: async () => (await (await database.client.snapshot()).get(key))?.[0],
  }
}

/** Makes the openers of this test find each other only through the lock and the socket, as processes do. */
export function separateOpeners(): void {
  const find = vi.spyOn(LocalNode, 'find').mockResolvedValue(undefined)
  onTestFinished(() => find.mockRestore())
}

import { createCipheriv } from 'node:crypto'
import type { TikvClient } from '@stratakv/client'
import { KiB } from '@stratakv/core'

export const rowBytes = KiB(4)
const rowsPerTransaction = 128

/** Returns a function that writes incompressible values to the rows with the given numbers, with four writers. */
export function createRowWriter(client: TikvClient, seed: number): (rows: readonly number[]) => Promise<void> {
  const noise = createCipheriv('aes-128-ctr', Buffer.alloc(16, `${seed}`), Buffer.alloc(16))
  const zeros = Buffer.alloc(rowBytes)
  return async (rows) => {
    let next = 0
    const writer = async () => {
      while (next < rows.length) {
        const batch = rows.slice(next, next + rowsPerTransaction)
        next += batch.length
        await client.txn((txn) => {
          for (const row of batch) txn.put(`row/${String(row).padStart(10, '0')}`, noise.update(zeros))
        })
      }
    }
    await Promise.all([writer(), writer(), writer(), writer()])
  }
}

/** The numbers of the rows whose values have `dataBytes` together. */
export function allRows(dataBytes: number): number[] {
  return Array.from({ length: dataBytes / rowBytes }, (_, row) => row)
}

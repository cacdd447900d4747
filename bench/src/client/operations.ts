/** Operation names, identical to those of the Go driver in `bench/go-kv`. */
export type Operation = 'load' | 'raw-get' | 'raw-put' | 'raw-batch-get' | 'txn-load' | 'txn-two'

/** Number of keys per batch get. */
export const batchKeyCount = 100

const encoder = new TextEncoder()

/** The key that the Go driver writes for a record. */
export function keyOf(index: number): Uint8Array {
  return encoder.encode(`bench${index.toString().padStart(11, '0')}`)
}

import { type EngineIterator, type EngineReader, isPromise, type PackedEntries } from '@stratakv/core'

/** Adds `peek` and `skip` to the iterators of a synchronous reader. `peekCount` gives the most entries that a call returns. */
export function packingReader(source: EngineReader, peekCount: () => number): EngineReader {
  return {
    get: (cf, key) => source.get(cf, key),
    getMany: (cf, keys) => source.getMany(cf, keys),
    iterate(cf, options) {
      const iterator: EngineIterator = source.iterate(cf, options)
      const { seekToLast, seekForPrev } = iterator
      let move: 'next' | 'prev' = 'next'
      let previous = new Uint8Array(0)
      iterator.seekToLast = () => {
        move = 'prev'
        return seekToLast.call(iterator)
      }
      iterator.seekForPrev = (key) => {
        move = 'prev'
        return seekForPrev.call(iterator, key)
      }
      iterator.peek = (): PackedEntries | undefined => {
        if (!iterator.valid) return undefined
        const ahead = source.iterate(cf, options)
        // An entry in front of the first and a prefix show that the reader honours both.
        const fields = [Uint8Array.of(1), Uint8Array.of(2)] as Uint8Array[]
        let moved = ahead.seek(iterator.key)
        for (let left = peekCount(); moved && !isPromise(moved) && left > 0; left--, moved = ahead[move]())
          fields.push(Uint8Array.of(0x7a, ...ahead.key), ahead.value)
        ahead.close()
        const offsets = [0]
        for (const { length } of fields) offsets.push(offsets.at(-1)! + length)
        if (options?.reusesBuffer) previous.fill(0xee)
        previous = new Uint8Array(Buffer.concat(fields))
        const isReverse = move === 'prev'
        return { buffer: previous.buffer, offsets, start: 1, end: fields.length / 2, keyPrefixBytes: 1, isReverse }
      }
      iterator.skip = (count) => {
        for (let left = count; left > 0; left--) void iterator[move]()
      }
      return iterator
    },
  }
}

// The tests that an application might have, for any runner.
module.exports = ({ open, VersionMismatchError, Queue, structuredCodec, test, expect, afterEach, timers }) => {
  afterEach(() => void timers.useRealTimers())

  for (const kind of ['memory', 'disk']) {
    const location = () => (kind === 'memory' ? ':memory:' : `./data/${crypto.randomUUID()}`)

    test(`${kind}: values and errors belong to the test`, async () => {
      const db = await open(location(), { config: { gc: { 'life-time': '1h' } } })
      const version = await db.set(['users', Uint8Array.of(1)], { tags: ['a'] })
      const entry = { key: ['users', Uint8Array.of(1)], value: { tags: ['a'] }, version }
      expect(await db.page()).toStrictEqual({ entries: [entry], cursor: undefined })
      await expect(db.set(entry.key, 1, { ifVersion: null })).rejects.toThrow(VersionMismatchError)
      await expect(db.set([], 1)).rejects.toThrow('must not be empty')
      const events = db.subspace(['events'], { codec: structuredCodec })
      const event = { at: new Date(1), seen: new Map([[1, new Set([2])]]) }
      await events.set([1], event)
      expect(await events.get([1])).toStrictEqual(event)
      await db.close()
    }, 60_000)

    test(`${kind}: fake timers expire keys and block nothing`, async () => {
      timers.useFakeTimers({ now: new Date('2020-01-01') })
      const db = await open(location())
      await db.set(['session'], 1, { ttlMs: 1000 })
      timers.advanceTimersByTime(999)
      expect(await db.get(['session'])).toBe(1)
      timers.advanceTimersByTime(1)
      expect(await db.get(['session'])).toBeUndefined()
      const queue = new Queue(db.subspace(['jobs']))
      await queue.enqueue('later', { delayMs: 3_600_000 })
      timers.advanceTimersByTime(3_600_000)
      let consumer
      const job = await new Promise((resolve) => (consumer = queue.listen(resolve)))
      expect(job.payload).toBe('later')
      await consumer.close()
      await db.close()
    }, 60_000)
  }

  test('a directory opens twice, and need not be closed', async () => {
    const directory = `./data/${crypto.randomUUID()}`
    const handles = await Promise.all([open(directory), open(directory)])
    expect((await Promise.all(handles.map((db) => db.increment(['n'])))).sort()).toEqual([1, 2])
  }, 60_000)
}

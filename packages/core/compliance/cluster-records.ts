import type { ClusterRecords } from '../src/cluster-records.ts'
import type { TestApi } from './test-api.ts'

/** The implementation under test. */
export interface ClusterRecordsFixture {
  readonly records: ClusterRecords
  dispose?(): void | Promise<void>
}

/** Tells `clusterRecordsCompliance` how to create the implementation under test. */
export interface ClusterRecordsComplianceOptions {
  /** Called once for each test. The fixture must initially contain no records. */
  create(): ClusterRecordsFixture | Promise<ClusterRecordsFixture>
}

/** Compliance suite for {@link ClusterRecords}. */
export function clusterRecordsCompliance(t: TestApi, options: ClusterRecordsComplianceOptions): void {
  const { describe, it, expect } = t
  const test = (name: string, body: (records: ClusterRecords) => Promise<void>) =>
    it(name, async () => {
      const { records, dispose } = await options.create()
      try {
        await body(records)
      } finally {
        await dispose?.()
      }
    })
  const listRecords = async (records: ClusterRecords, prefix: string) =>
    (await records.read(prefix)).map(({ name, text }) => `${name}=${text}`)

  describe('cluster records compliance', () => {
    test('are listed by prefix, in order', async (records) => {
      for (const name of ['/b/2', '/a', '/b/10', '/b', '/b0', '/c']) {
        expect(await records.replace(name, 0, `text of ${name}`)).toBe(true)
      }
      expect(await listRecords(records, '/b/')).toEqual(['/b/10=text of /b/10', '/b/2=text of /b/2'])
      expect((await records.read('')).length).toBe(6)
      expect(await records.read('/d')).toEqual([])
    })

    test('are replaced only if the revision matches', async (records) => {
      expect(await records.replace('/a', 0, 'first')).toBe(true)
      expect(await records.replace('/a', 0, 'late')).toBe(false)
      const [first] = await records.read('/a')
      expect(first!.revision > 0).toBe(true)
      expect(await records.replace('/a', first!.revision, 'second ä')).toBe(true)
      expect(await records.replace('/a', first!.revision, 'late')).toBe(false)
      const [second] = await records.read('/a')
      expect(second!.text).toBe('second ä')
      expect(second!.revision > first!.revision).toBe(true)
    })

    test('can be deleted, and recreated with a higher revision', async (records) => {
      await records.replace('/a', 0, 'text')
      const [before] = await records.read('/a')
      expect(await records.replace('/a', before!.revision + 1, undefined)).toBe(false)
      expect(await records.replace('/a', before!.revision, undefined)).toBe(true)
      expect(await records.read('/a')).toEqual([])
      expect(await records.replace('/a', before!.revision, 'late')).toBe(false)
      expect(await records.replace('/a', 0, 'again')).toBe(true)
      const [after] = await records.read('/a')
      expect(after!.revision > before!.revision).toBe(true)
    })

    test('accept exactly one of several concurrent writes', async (records) => {
      const outcomes = await Promise.all(['a', 'b', 'c', 'd'].map((text) => records.replace('/one', 0, text)))
      expect(outcomes.filter((isWritten) => isWritten).length).toBe(1)
      const [record] = await records.read('/one')
      expect(record!.text).toBe(['a', 'b', 'c', 'd'][outcomes.indexOf(true)])
    })
  })
}

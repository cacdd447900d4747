import assert from 'node:assert/strict'
import { readFileSync, truncateSync } from 'node:fs'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { makeRepeatable, withOracles } from './oracles.ts'
import { compareOutcomes, expectedOutcomes, runScripts } from './script.ts'
import { scripts } from './statements.ts'
import { check, type TidbSuite } from './suite.ts'
import { TidbCluster } from './tidb-cluster.ts'
import { withoutCoprocessorCache } from './tidb-server.ts'

/** One line of the recording, without its `sql`. All bytes are in hex. */
export interface RecordedRequest {
  readonly tp: number
  readonly data: string
  readonly ranges: readonly (readonly [string, string])[]
  /** The keys and values in the ranges that the request could see. */
  readonly pairs: readonly (readonly [string, string])[]
  /** The datums of all rows of the response. */
  readonly rows: string
}

const outputPath = 'packages/coprocessor/test/testdata/recorded-requests.jsonl.gz'
const maxOutputBytes = 300_000
const maxRequestsPerStatement = 2

export const recordSuite: TidbSuite = {
  name: 'record',
  summary: `replaces ${outputPath}`,
  isDefault: false,
  async run({ binary, reporter }) {
    const expected = await withOracles(binary, (oracles) => expectedOutcomes(oracles, scripts))
    const directory = await mkdtemp(join(tmpdir(), 'stratakv-recording-'))
    const logPath = join(directory, 'requests.jsonl')
    await writeFile(logPath, '')
    process.env.RECORDED_REQUESTS = logPath
    const serverArgs = ['--plugin', fileURLToPath(new URL('recorder-plugin.js', import.meta.url))]
    const cluster = await TidbCluster.start({
      binary,
      apiVersion: 1,
      nodeCount: 1,
      serverArgs,
      tidbConfig: withoutCoprocessorCache,
    })
    try {
      await makeRepeatable(cluster.tidb)
      const session = await cluster.tidb.connect()
      const lastSystemTable = await session.value(
        "SELECT MAX(tidb_table_id) FROM information_schema.tables WHERE table_schema = 'mysql'",
      )
      const lines: string[] = []
      const onStatement = (sql: string): void => {
        // Requests for system tables come from TiDB's background work.
        const requests = takeRequests(logPath).filter((request) => tableIdOf(request) > BigInt(lastSystemTable))
        if (!/^(SELECT|UPDATE|DELETE)/.test(sql)) return
        for (const request of sample(requests)) lines.push(`${JSON.stringify({ sql, ...request })}\n`)
      }
      await check(reporter, 'record', async () => {
        const actual = await runScripts(cluster.tidb, scripts, { concurrency: 1, onStatement })
        const { failures } = compareOutcomes(actual, expected)
        assert(failures.length === 0, `nothing was written, because results differ\n     ${failures.join('\n     ')}`)
        assert(lines.length > 0, 'the plugin saw no request')
        const bytes = gzipSync(lines.join(''), { level: 9 })
        assert(bytes.length <= maxOutputBytes, `the recording has ${bytes.length} bytes`)
        const path = fileURLToPath(new URL(`../../../${outputPath}`, import.meta.url))
        await mkdir(dirname(path), { recursive: true })
        await writeFile(path, bytes)
        return `${lines.length} requests in ${bytes.length} bytes`
      })
    } finally {
      await cluster.remove()
      await rm(directory, { recursive: true, force: true })
    }
  },
}

/** Empties the plugin's file. A line that is being written meanwhile belongs to background work, and is dropped. */
function takeRequests(path: string): RecordedRequest[] {
  const lines = readFileSync(path, 'utf8').split('\n').slice(0, -1)
  truncateSync(path)
  return lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line))
}

function tableIdOf({ ranges }: RecordedRequest): bigint {
  return BigInt(`0x${ranges[0]![0].slice(2, 18)}`) - 2n ** 63n
}

/** Keeps one request for each plan, that with the most pairs, since the other regions add little. */
function sample(requests: readonly RecordedRequest[]): RecordedRequest[] {
  const bySize = requests.toSorted((a, b) => b.pairs.length - a.pairs.length)
  const distinct = bySize.filter((request, index) => bySize.findIndex(({ data }) => data === request.data) === index)
  return distinct.slice(0, maxRequestsPerStatement)
}

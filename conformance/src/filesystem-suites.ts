import { readFile } from 'node:fs/promises'
import { MiB } from '@stratakv/core'
import { runChecks, type Suite, withFreshNode } from './client-suites.ts'

const limitMib = 1024

/** Eight concurrent scans of a region that is just short of `coprocessor.region-max-size`, within the memory limit. */
function largeScanSuite(name: string, mode: 'raw' | 'txn', count: number, valueBytes: number): Suite {
  const args = ['--mode', mode, '--records', `${count}`, '--field-bytes', `${valueBytes}`]
  // Neither an estimate of its size nor its load must split the region.
  const config = `memory-usage-limit = "${limitMib}MiB"\n[coprocessor]\nregion-max-size = "1GiB"\n[split]\nbyte-threshold = 100000000000\n`
  return {
    name,
    languages: ['go'],
    run: ({ programs, reporter }) =>
      withFreshNode(
        reporter,
        name,
        async (node) => {
          await runChecks(reporter, name, programs.get('clientsHead'), ['large-scans', '--pd', node.pdAddress, ...args])
          const regions = (await (await fetch(`http://${node.pdAddress}/pd/api/v1/regions`)).json()) as {
            count: number
          }
          if (regions.count !== 1) throw new Error(`the data is in ${regions.count} regions`)
          if (process.platform !== 'linux') return reporter.skip(`${name}/memory`, 'needs /proc')

          const status = await readFile(`/proc/${node.pid}/status`, 'utf8')
          const peakMib = Math.ceil(Number(/VmHWM:\s+(\d+)/.exec(status)![1]) / 1024)
          reporter[peakMib <= limitMib ? 'pass' : 'fail'](
            `${name}/memory`,
            `peak of ${peakMib} MiB (limit ${limitMib})`,
          )
        },
        { config },
      ),
  }
}

const commitsPerCaller = 80

const contentionSuite: Suite = {
  name: 'contention',
  languages: ['go'],
  run: ({ programs, reporter }) =>
    withFreshNode(reporter, 'contention', async (node) => {
      const args = ['contention', '--pd', node.pdAddress, '--records', `${commitsPerCaller}`]
      await runChecks(reporter, 'contention', programs.get('clientsHead'), args)

      const metrics = await (await fetch(`http://${node.statusAddress}/metrics`)).text()
      const count = (type: string) =>
        Number(new RegExp(`msg_duration_seconds_count{type="${type}"} (\\d+)`).exec(metrics)?.[1] ?? 0)
      const [checks, prewrites] = [count('kv_check_txn_status'), count('kv_prewrite')]
      // A commit that falls back to two phases, or that a busy machine delays, still shows its lock.
      reporter[checks < prewrites / 50 ? 'pass' : 'fail'](
        'contention/readers-wait',
        `${checks} status checks for ${prewrites} prewrites`,
      )
    }),
}

export const filesystemSuites: readonly Suite[] = [
  largeScanSuite('large-scans-raw', 'raw', 35, MiB(4)),
  largeScanSuite('large-scans-txn', 'txn', 10_000, 14_500),
  largeScanSuite('large-scans-small-values', 'txn', 550_000, 240),
  contentionSuite,
]

import { sleep, systemClock } from '@stratakv/core'
import { PdHttp } from '@stratakv/server'
import { Command, Option } from 'commander'
import { endpointsOf, pdDefault, secondsOf } from './backup-flags.ts'
import { type SecurityFlags, securityOf } from './cluster-connection.ts'
import { tellingErrors } from './node-run.ts'
import { type ClusterMeasure, type MeasureDeps, measureCluster } from './top/cluster-measure.ts'
import { afterKey, firstChoice, keysIn, topHelp } from './top/top-keys.ts'
import { type TopTable, topTables, topText } from './top/top-text.ts'
import { type TopView, topView } from './top/top-view.ts'
import { endUnread } from './unread-output.ts'

interface TopFlags extends SecurityFlags {
  readonly pd: string
  readonly interval: string
  readonly table: TopTable
  readonly once?: boolean
  readonly json?: boolean
}

/** `stratakv top` shows live cluster activity. */
export function topCommand(): Command {
  return new Command('top')
    .description('Show live cluster activity: request rates, latency, hot stores and regions, and lock waits.')
    .option('--pd <host:port,...>', 'address of the placement driver: of StrataKV or PD', pdDefault)
    .option('--interval <duration>', 'refresh interval', '2s')
    .addOption(new Option('--table <name>', 'initial table').choices(topTables).default('stores'))
    .option('--once', 'print one interval and exit')
    .option('--json', 'print one JSON object per interval')
    .option('--ca-path <file>', 'certificates of the authorities that have signed the certificates of the cluster')
    .option('--cert-path <file>', 'certificate of this client')
    .option('--key-path <file>', 'private key of this client')
    .addHelpText('after', `\nKeys:\n  ${topHelp}`)
    .action(showTop)
}

function showTop(flags: TopFlags): Promise<void> {
  return tellingErrors(async () => {
    const security = securityOf(flags)
    const deps = { clock: systemClock(), pd: new PdHttp({ endpoints: endpointsOf(flags.pd), security }), security }
    const intervalMs = secondsOf('--interval', flags.interval) * 1000
    const { stdin, stdout } = process
    if (!flags.once && !flags.json && stdin.isTTY && stdout.isTTY) return showScreen(deps, flags.table, intervalMs)
    endUnread(stdout)
    const size = { width: stdout.columns ?? Number.POSITIVE_INFINITY, height: Number.POSITIVE_INFINITY }
    let before = await measureCluster(deps)
    do {
      await sleep(deps.clock, intervalMs)
      const after = await measureCluster(deps)
      const view = topView(before, after)
      const lines = flags.json
        ? [JSON.stringify(view)]
        : topTables.flatMap((table) => topText(view, { table, column: 1 }, size).slice(table === 'stores' ? 0 : 1))
      stdout.write(`${lines.join('\n')}\n`)
      before = after
    } while (!flags.once)
  })
}

/** Switches to the alternate screen, so that the terminal is restored on exit, and hides the cursor. */
const openScreen = '\u001b[?1049h\u001b[?25l'
const closeScreen = '\u001b[?25h\u001b[?1049l'
const clearToEnd = '\u001b[J'
const clearLine = '\u001b[K'

async function showScreen(deps: MeasureDeps, table: TopTable, intervalMs: number): Promise<void> {
  const { stdin, stdout } = process
  let choice = { ...firstChoice, table }
  let view: TopView | undefined
  let problem = ''
  const draw = () => {
    const size = { width: stdout.columns, height: stdout.rows - 2 }
    const lines = view === undefined ? ['collecting metrics...'] : topText(view, choice, size)
    const all = [...lines, problem || topHelp].map((line) => `${line.slice(0, size.width)}${clearLine}`)
    stdout.write(`\u001b[H${all.join('\r\n')}${clearToEnd}`)
  }
  const quitting = new Promise<void>((resolve) => {
    stdin.on('data', (typed) => {
      for (const key of keysIn(String(typed))) {
        const next = afterKey(choice, key)
        if (next === 'quit') return resolve()
        choice = next
      }
      draw()
    })
  })
  stdin.setRawMode(true)
  stdout.write(openScreen)
  stdout.on('resize', draw)
  const end = new AbortController()
  let endPause = () => {}
  void quitting.then(() => {
    end.abort()
    endPause()
  })
  try {
    let before: ClusterMeasure | undefined
    while (!end.signal.aborted) {
      try {
        const after = await measureCluster(deps, end.signal)
        if (before !== undefined) view = topView(before, after)
        before = after
        problem = ''
      } catch (error) {
        // PD may be changing its leader. Keep showing the last values.
        problem = error instanceof Error ? error.message : String(error)
      }
      if (end.signal.aborted) break
      draw()
      await new Promise<void>((resolve) => {
        const timer = deps.clock.after(view === undefined ? firstIntervalMs : intervalMs, resolve)
        endPause = () => {
          timer.cancel()
          resolve()
        }
      })
    }
  } finally {
    stdin.setRawMode(false)
    stdin.pause()
    stdout.write(closeScreen)
  }
}

/** A short first interval, so that data appears quickly. */
const firstIntervalMs = 500

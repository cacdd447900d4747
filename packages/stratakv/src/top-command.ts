import { PdHttpClient } from '@stratakv/client/pd-http'
import { sleep, systemClock } from '@stratakv/core'
import { Command, Option } from 'commander'
import { defaultPdAddress, parseEndpoints, parseSecondsFlag } from './backup-flags.ts'
import { exitOnBrokenPipe } from './broken-pipe.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'
import { type ClusterSample, type SampleDeps, sampleCluster } from './top/cluster-sample.ts'
import { defaultSelection, handleKey, parseKeys, topHelp } from './top/top-keys.ts'
import { renderTop, type TopTable, topTables } from './top/top-render.ts'
import { computeTopView, type TopView } from './top/top-view.ts'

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
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--interval <duration>', 'refresh interval', '2s')
    .addOption(new Option('--table <name>', 'initial table').choices(topTables).default('stores'))
    .option('--once', 'measure for one interval, print the result and exit')
    .option('--json', 'print one JSON object per interval')
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .addHelpText('after', `\nKeys:\n  ${topHelp}`)
    .action(runTop)
}

function runTop(flags: TopFlags): Promise<void> {
  return withErrorReporting(async () => {
    const security = toSecurityOptions(flags)
    const deps = {
      clock: systemClock(),
      pd: new PdHttpClient({ endpoints: parseEndpoints(flags.pd), security }),
      security,
    }
    const intervalMs = parseSecondsFlag('--interval', flags.interval) * 1000
    const { stdin, stdout } = process
    if (!flags.once && !flags.json && stdin.isTTY && stdout.isTTY) return runInteractive(deps, flags.table, intervalMs)

    exitOnBrokenPipe(stdout)
    const size = { width: stdout.columns ?? Number.POSITIVE_INFINITY, height: Number.POSITIVE_INFINITY }
    let before = await sampleCluster(deps)
    do {
      await sleep(deps.clock, intervalMs)
      const after = await sampleCluster(deps)
      const view = computeTopView(before, after)
      const lines = flags.json
        ? [JSON.stringify(view)]
        : topTables.flatMap((table) => renderTop(view, { table, column: 1 }, size).slice(table === 'stores' ? 0 : 1))
      stdout.write(`${lines.join('\n')}\n`)
      before = after
    } while (!flags.once)
  })
}

/** Switches to the alternate screen, so that the terminal is restored on exit, and hides the cursor. */
const enterAltScreen = '\u001b[?1049h\u001b[?25l'
const leaveAltScreen = '\u001b[?25h\u001b[?1049l'
const clearToEndOfScreen = '\u001b[J'
const clearToEndOfLine = '\u001b[K'

async function runInteractive(deps: SampleDeps, table: TopTable, intervalMs: number): Promise<void> {
  const { stdin, stdout } = process
  let selection = { ...defaultSelection, table }
  let view: TopView | undefined
  let errorText = ''
  const draw = () => {
    const size = { width: stdout.columns, height: stdout.rows - 2 }
    const lines = view === undefined ? ['collecting metrics...'] : renderTop(view, selection, size)
    const screenLines = [...lines, errorText || topHelp].map(
      (line) => `${line.slice(0, size.width)}${clearToEndOfLine}`,
    )
    stdout.write(`\u001b[H${screenLines.join('\r\n')}${clearToEndOfScreen}`)
  }

  const quitRequested = new Promise<void>((resolve) => {
    stdin.on('data', (input) => {
      for (const key of parseKeys(String(input))) {
        const next = handleKey(selection, key)
        if (next === 'quit') return resolve()
        selection = next
      }
      draw()
    })
  })

  stdin.setRawMode(true)
  stdout.write(enterAltScreen)
  stdout.on('resize', draw)

  const abortController = new AbortController()
  let cancelSleep = () => {}
  void quitRequested.then(() => {
    abortController.abort()
    cancelSleep()
  })

  try {
    let before: ClusterSample | undefined
    while (!abortController.signal.aborted) {
      try {
        const after = await sampleCluster(deps, abortController.signal)
        if (before !== undefined) view = computeTopView(before, after)
        before = after
        errorText = ''
      } catch (error) {
        // The error may be transient, for example during a PD leader election. Keep showing the last values.
        errorText = error instanceof Error ? error.message : String(error)
      }
      if (abortController.signal.aborted) break

      draw()
      await new Promise<void>((resolve) => {
        const timer = deps.clock.after(view === undefined ? firstIntervalMs : intervalMs, resolve)
        cancelSleep = () => {
          timer.cancel()
          resolve()
        }
      })
    }
  } finally {
    stdin.setRawMode(false)
    stdin.pause()
    stdout.write(leaveAltScreen)
  }
}

/** Delay between the first two samples. It is short so that data appears soon after startup. */
const firstIntervalMs = 500

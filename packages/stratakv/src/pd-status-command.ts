import { fetchClusterStatus, pdLostRunbook } from '@stratakv/client/internal/pd-http'
import { PdHttpClient } from '@stratakv/client/pd-http'
import { StrataError, sleep, systemClock } from '@stratakv/core'
import { Command } from 'commander'
import { defaultPdAddress, parseEndpoints } from './backup-flags.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'
import { formatStatus } from './status-format.ts'

interface StatusFlags extends SecurityFlags {
  readonly pd: string
  readonly json?: boolean
  readonly watch?: boolean
}

const watchIntervalMs = 2000
/** Moves the cursor to the top and clears the screen below it. */
const clearScreen = '\u001b[H\u001b[J'

/** `stratakv pd status` shows stores, regions, schedulers and operators of a running cluster. */
export function pdStatusCommand(): Command {
  return new Command('status')
    .description('Show the stores, regions, schedulers and running operators of a cluster.')
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--watch', 'refresh every two seconds')
    .option('--json', 'print a JSON object (one per line with --watch)')
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .action(showStatus)
}

function showStatus(flags: StatusFlags): Promise<void> {
  return withErrorReporting(async () => {
    const clock = systemClock()
    const pd = new PdHttpClient({ endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) })
    const render = async () => {
      const status = await fetchClusterStatus(pd, Math.floor(clock.unixMs() / 1000)).catch((error: unknown) => {
        if (error instanceof StrataError)
          error.message += `\nIf PD's data or most of its members are lost, see ${pdLostRunbook}`
        throw error
      })
      return flags.json ? `${JSON.stringify(status)}\n` : formatStatus(status)
    }

    if (!flags.watch) {
      process.stdout.write(await render())
      return
    }

    const prefix = process.stdout.isTTY && !flags.json ? clearScreen : ''
    for (;;) {
      // Keep watching after an error: PD may be changing its leader.
      const text = await render().catch((error: Error) => `${error.message}\n`)
      process.stdout.write(`${prefix}${text}`)
      await sleep(clock, watchIntervalMs)
    }
  })
}

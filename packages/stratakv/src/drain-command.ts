import { PdHttpClient } from '@stratakv/client/pd-http'
import { systemClock } from '@stratakv/core'
import { Command, Option } from 'commander'
import { defaultPdAddress, parseEndpoints, parseSecondsFlag } from './backup-flags.ts'
import { CommandError } from './command-error.ts'
import { StoreDrainer } from './drain/store-drainer.ts'
import { ProgressLine } from './progress-line.ts'
import { withErrorReporting } from './run-node.ts'
import { type SecurityFlags, toSecurityOptions } from './security-flags.ts'

interface DrainFlags extends SecurityFlags {
  readonly pd: string
  readonly wait?: boolean
  readonly undo?: boolean
  readonly untilBack?: boolean
  readonly timeout: string
  readonly for: string
}

/** `stratakv drain` evicts the leaders from a store before it is restarted. */
export function drainCommand(): Command {
  return new Command('drain')
    .description('Evict all leaders from a store before a restart. The eviction ends when the store has restarted.')
    .argument('<store>', 'store ID or address')
    .option('--pd <host:port,...>', 'PD endpoints', defaultPdAddress)
    .option('--wait', "wait until the regions and PD keep their quorums without the store's node")
    .addOption(
      new Option('--until-back', 'wait until the store has been restarted and has caught up').conflicts('wait'),
    )
    .addOption(new Option('--undo', 'cancel the drain without a restart').conflicts(['wait', 'untilBack']))
    .option('--timeout <duration>', 'maximum time to wait; with --wait, a timeout cancels the drain', '10m')
    .option('--for <duration>', 'end the drain after this time, even if the store has not restarted', '30m')
    .option('--ca-path <file>', 'CA certificate file for TLS')
    .option('--cert-path <file>', 'client certificate file for mutual TLS')
    .option('--key-path <file>', 'private key file of the client certificate')
    .action(drain)
}

function drain(idOrAddress: string, flags: DrainFlags): Promise<void> {
  return withErrorReporting(async () => {
    const [timeoutMs, durationSeconds] = [
      parseSecondsFlag('--timeout', flags.timeout) * 1000,
      parseSecondsFlag('--for', flags.for),
    ]

    const clock = systemClock()
    const progress = new ProgressLine(process.stderr, clock)
    const pd = new PdHttpClient({ endpoints: parseEndpoints(flags.pd), security: toSecurityOptions(flags) })
    const drainer = new StoreDrainer({ pd, clock, onProgress: (text) => progress.show(text) })
    const target = await drainer.findStore(idOrAddress)
    const name = `store ${target.store.id} (${target.store.address})`
    const print = (text: string) => {
      progress.end()
      process.stdout.write(`${text}\n`)
    }

    try {
      if (flags.undo) {
        const wasDrained = await drainer.end(target)
        print(wasDrained ? `${name} accepts leaders again` : `${name} is not being drained`)
        return
      }
      if (flags.untilBack) {
        await drainer.awaitRecovered(target, timeoutMs)
        print(`${name} has restarted and caught up`)
        return
      }

      const outcome = await drainer.begin(target, durationSeconds)
      if (outcome === 'already-evicted')
        print(`${name}: evict-leader-scheduler is already evicting its leaders; that eviction does not expire`)
      else print(`${name}: evicting leaders until it restarts, for at most ${flags.for}`)
      if (!flags.wait) return

      try {
        for (const { store } of await drainer.awaitStoppable(target, timeoutMs))
          print(
            `warning: store ${store.id} (${store.address}) has a slow disk. Without ${name}, writes to the regions that they share may run at its speed`,
          )
      } catch (error) {
        if (error instanceof CommandError && error.code === 'STRATAKV_DRAIN_WAIT' && outcome === 'drained')
          await drainer.end(target)
        throw error
      }
      print(`${name} is safe to stop`)
    } finally {
      progress.end()
    }
  })
}

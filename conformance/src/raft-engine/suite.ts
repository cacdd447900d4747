import type { Suite, SuiteContext } from '../client-suites.ts'
import type { Tally } from '../tally.ts'
import { exchangeConverted } from './conversion.ts'
import { canWrite, exchange, histories } from './exchange.ts'
import { exchangeGap } from './gap.ts'
import { ourPeer } from './our-peer.ts'
import { cratePeer, type LogPeer } from './peers.ts'

/** The seed if `--seed` is not given. */
const defaultSeed = 6001
const longSeedCount = 20
/** Number of cases that run concurrently. They mostly wait for the disk. */
const caseConcurrency = 3

export const raftEngineSuites: readonly Suite[] = [
  { name: 'raft-engine', languages: ['raft-engine'], run: exchangeAll },
]

/**
 * Runs every combination of writer, format version, compression and scenario. Each result is read and continued by
 * every implementation that supports it.
 */
async function exchangeAll({ programs, tally, long, seed }: SuiteContext): Promise<void> {
  const peers: readonly LogPeer[] = [
    cratePeer('0.2.0', programs.get('raftEngine02'), {
      formatVersions: [1],
      rewritesOnDemand: false,
      knowsAtomicGroups: false,
      marksGroupsIn: [],
      preallocates: true,
      recoversReplacedTails: false,
    }),
    cratePeer('0.4.2', programs.get('raftEngine04'), {
      formatVersions: [1, 2],
      rewritesOnDemand: true,
      knowsAtomicGroups: true,
      marksGroupsIn: [1, 2],
      preallocates: true,
      recoversReplacedTails: true,
    }),
    ourPeer,
  ]
  const firstSeed = seed ?? defaultSeed
  const seeds = Array.from({ length: long ? longSeedCount : 1 }, (_, at) => firstSeed + at)
  const cases = peers.flatMap((writer) =>
    writer.formatVersions.flatMap((formatVersion) =>
      [false, true].flatMap((compressed) =>
        histories
          .filter((history) => canWrite(writer, history, formatVersion))
          .map((history) => ({ writer, formatVersion, compressed, history })),
      ),
    ),
  )
  const runNext = async (): Promise<void> => {
    for (let each = cases.shift(); each !== undefined; each = cases.shift()) {
      const { writer, formatVersion, compressed, history } = each
      const name = `raft-engine/${writer.name}-v${formatVersion}${compressed ? '-lz4' : ''}-${history.name}`
      try {
        const readers = new Set<string>()
        for (const seed of seeds) {
          for (const reader of await exchange({ ...each, peers, seed })) readers.add(reader.name)
        }
        tally.pass(name, `read and continued by ${[...readers].join(', ')}`)
      } catch (error) {
        tally.fail(name, errorMessage(error))
      }
    }
  }
  await Promise.all(Array.from({ length: caseConcurrency }, runNext))
  await checkGapRejected(tally, peers[1]!, firstSeed)
  for (const writer of peers) await convertEach(tally, writer, peers, seeds)
}

async function convertEach(
  tally: Tally,
  writer: LogPeer,
  peers: readonly LogPeer[],
  seeds: readonly number[],
): Promise<void> {
  const name = `raft-engine/${writer.name}-converted`
  try {
    for (const seed of seeds) await exchangeConverted(writer, peers, seed)
    tally.pass(name, 'converted to both format versions with unchanged contents')
  } catch (error) {
    tally.fail(name, errorMessage(error))
  }
}

async function checkGapRejected(tally: Tally, writer: LogPeer, seed: number): Promise<void> {
  const name = `raft-engine/${writer.name}-v2-gap`
  try {
    await exchangeGap(writer, seed)
    tally.pass(name, 'rejected by ours, and read in tolerate-any-corruption mode')
  } catch (error) {
    tally.fail(name, errorMessage(error))
  }
}

function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

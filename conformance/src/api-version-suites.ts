import { type ApiSpace, createKeyspace, regionKey, serverConfig, splitRegions } from './api-space.ts'
import type { Language, ProgramName } from './client-programs.ts'
import { onFreshNode, runChecks, type Suite } from './client-suites.ts'

/**
 * Split keys inside the ranges that the test programs scan, checksum and delete, so that those operations span several
 * regions.
 */
const splitKeys = {
  raw: [
    'raw/batch-scan/000040',
    'raw/batch/000600',
    'raw/checksum/000250',
    'raw/contents/010000',
    'raw/delete-range/000500',
    'raw/expired/000001',
    'raw/range/000010',
    'raw/reverse/000150',
    'raw/scan/000600',
    'raw/scan/000900',
  ],
  txn: ['txn/batch/000300', 'txn/large/002500', 'txn/reverse/000350', 'txn/scan/000350', 'txn/scan/000600'],
} as const

/**
 * Split keys that are omitted for client-rust, which sends a multi-region reverse scan to the lowest region instead of
 * the highest, and applies the limit of a batch scan per region.
 */
const unsplitForRust: readonly string[] = ['raw/batch-scan/000040', 'raw/reverse/000150']

interface SpaceSuite {
  readonly name: string
  readonly language: Language
  readonly program: ProgramName
  readonly command: 'raw' | 'txn'
  readonly space: ApiSpace
  /** Command-line arguments that select the API mode in the test program. */
  readonly spaceArgs: readonly string[]
  readonly slow?: string
}

/** Creates a suite that runs one of the API V1 test programs under another API version, with pre-split regions. */
function spaceSuite({ name, language, program, command, space, spaceArgs, slow }: SpaceSuite): Suite {
  return {
    name,
    languages: [language],
    ...(slow !== undefined && { slow }),
    run: ({ programs, tally }) =>
      onFreshNode(
        tally,
        name,
        async ({ pdAddress }) => {
          const isNamed = space.version === 'v2' && space.keyspace !== undefined
          const keyspaceId = isNamed ? await createKeyspace(pdAddress, space.keyspace) : 0
          const names = splitKeys[command].filter((key) => language !== 'rust' || !unsplitForRust.includes(key))
          const keys = names.map((key) => regionKey(space, command, keyspaceId, key))
          await splitRegions(pdAddress, keys)
          await runChecks(tally, name, programs.get(program), [command, '--pd', pdAddress, ...spaceArgs])
        },
        { config: serverConfig(space) },
      ),
  }
}

const keyspace = 'orders'
const inKeyspace: ApiSpace = { version: 'v2', keyspace }
const inDefault: ApiSpace = { version: 'v2' }

/** Checks that three applications in one cluster are isolated from each other's keys. */
const neighbors: Suite = {
  name: 'neighbors',
  languages: ['go'],
  run: ({ programs, tally }) =>
    onFreshNode(
      tally,
      'neighbors',
      async ({ pdAddress }) => {
        await createKeyspace(pdAddress, keyspace)
        const args = ['neighbors', '--pd', pdAddress, '--api', 'v2', '--keyspace', keyspace]
        await runChecks(tally, 'neighbors', programs.get('clientsHead'), args)
      },
      { config: serverConfig(inDefault) },
    ),
}

const go = { language: 'go', program: 'clientsHead' } as const

export const apiVersionSuites: readonly Suite[] = [
  spaceSuite({
    name: 'raw-head-v1ttl',
    ...go,
    command: 'raw',
    space: { version: 'v1ttl' },
    spaceArgs: ['--api', 'v1ttl'],
  }),
  spaceSuite({
    name: 'raw-2022-v2',
    language: 'go',
    program: 'clients2022',
    command: 'raw',
    space: inDefault,
    spaceArgs: ['--api', 'v2'],
    slow: 'raw-head-v2-keyspace sends the same requests',
  }),
  spaceSuite({
    name: 'raw-head-v2',
    ...go,
    command: 'raw',
    space: inDefault,
    spaceArgs: ['--api', 'v2'],
    slow: 'raw-head-v2-keyspace sends the same requests',
  }),
  spaceSuite({
    name: 'raw-head-v2-keyspace',
    ...go,
    command: 'raw',
    space: inKeyspace,
    spaceArgs: ['--api', 'v2', '--keyspace', keyspace],
  }),
  spaceSuite({
    name: 'txn-head-v2-keyspace',
    ...go,
    command: 'txn',
    space: inKeyspace,
    spaceArgs: ['--api', 'v2', '--keyspace', keyspace],
  }),
  spaceSuite({
    name: 'raw-rust-v2-keyspace',
    language: 'rust',
    program: 'rust',
    command: 'raw',
    space: inKeyspace,
    spaceArgs: ['--keyspace', keyspace],
    slow: 'raw-head-v2-keyspace has the same keys',
  }),
  spaceSuite({
    name: 'txn-rust-v2-keyspace',
    language: 'rust',
    program: 'rust',
    command: 'txn',
    space: inKeyspace,
    spaceArgs: ['--keyspace', keyspace],
    slow: 'txn-head-v2-keyspace has the same keys',
  }),
  spaceSuite({
    name: 'raw-java-v2',
    language: 'java',
    program: 'java',
    command: 'raw',
    space: inDefault,
    spaceArgs: ['--api', 'v2'],
    slow: 'raw-head-v2-keyspace sends the same requests',
  }),
  neighbors,
]

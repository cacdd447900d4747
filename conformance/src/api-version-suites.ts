import { type ApiMode, createKeyspace, regionKey, serverConfig, splitRegions } from './api-mode.ts'
import type { Language, ProgramName } from './client-programs.ts'
import { runChecks, type Suite, withFreshNode } from './client-suites.ts'

/**
 * Split keys inside the ranges that the test programs scan, checksum and delete, so that those operations span several
 * regions.
 */
export const splitKeys = {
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
export const splitKeysSkippedForRust: readonly string[] = ['raw/batch-scan/000040', 'raw/reverse/000150']

interface ApiModeSuiteOptions {
  readonly name: string
  readonly language: Language
  readonly program: ProgramName
  readonly command: 'raw' | 'txn'
  readonly apiMode: ApiMode
  /** Command-line arguments that select the API mode in the test program. */
  readonly apiModeArgs: readonly string[]
  readonly fastSkipReason?: string
}

/** Creates a suite that runs one of the API V1 test programs under another API version, with pre-split regions. */
function createApiModeSuite({
  name,
  language,
  program,
  command,
  apiMode,
  apiModeArgs,
  fastSkipReason,
}: ApiModeSuiteOptions): Suite {
  return {
    name,
    languages: [language],
    ...(fastSkipReason !== undefined && { fastSkipReason }),
    run: ({ programs, reporter }) =>
      withFreshNode(
        reporter,
        name,
        async ({ pdAddress }) => {
          const hasNamedKeyspace = apiMode.version === 'v2' && apiMode.keyspace !== undefined
          const keyspaceId = hasNamedKeyspace ? await createKeyspace(pdAddress, apiMode.keyspace) : 0
          const userKeys = splitKeys[command].filter(
            (key) => language !== 'rust' || !splitKeysSkippedForRust.includes(key),
          )
          const keys = userKeys.map((key) => regionKey(apiMode, command, keyspaceId, key))
          await splitRegions(pdAddress, keys)
          await runChecks(reporter, name, programs.get(program), [command, '--pd', pdAddress, ...apiModeArgs])
        },
        { config: serverConfig(apiMode) },
      ),
  }
}

const keyspace = 'orders'
const namedKeyspaceMode: ApiMode = { version: 'v2', keyspace }
const defaultKeyspaceMode: ApiMode = { version: 'v2' }

/** Checks that three applications in one cluster are isolated from each other's keys. */
const keyspaceIsolationSuite: Suite = {
  name: 'isolation',
  languages: ['go'],
  run: ({ programs, reporter }) =>
    withFreshNode(
      reporter,
      'isolation',
      async ({ pdAddress }) => {
        await createKeyspace(pdAddress, keyspace)
        const args = ['isolation', '--pd', pdAddress, '--api', 'v2', '--keyspace', keyspace]
        await runChecks(reporter, 'isolation', programs.get('clientsHead'), args)
      },
      { config: serverConfig(defaultKeyspaceMode) },
    ),
}

const goHeadOptions = { language: 'go', program: 'clientsHead' } as const

export const apiVersionSuites: readonly Suite[] = [
  createApiModeSuite({
    name: 'raw-head-v1ttl',
    ...goHeadOptions,
    command: 'raw',
    apiMode: { version: 'v1ttl' },
    apiModeArgs: ['--api', 'v1ttl'],
  }),
  createApiModeSuite({
    name: 'raw-2022-v2',
    language: 'go',
    program: 'clients2022',
    command: 'raw',
    apiMode: defaultKeyspaceMode,
    apiModeArgs: ['--api', 'v2'],
    fastSkipReason: 'raw-head-v2-keyspace sends the same requests',
  }),
  createApiModeSuite({
    name: 'raw-head-v2',
    ...goHeadOptions,
    command: 'raw',
    apiMode: defaultKeyspaceMode,
    apiModeArgs: ['--api', 'v2'],
    fastSkipReason: 'raw-head-v2-keyspace sends the same requests',
  }),
  createApiModeSuite({
    name: 'raw-head-v2-keyspace',
    ...goHeadOptions,
    command: 'raw',
    apiMode: namedKeyspaceMode,
    apiModeArgs: ['--api', 'v2', '--keyspace', keyspace],
  }),
  createApiModeSuite({
    name: 'txn-head-v2-keyspace',
    ...goHeadOptions,
    command: 'txn',
    apiMode: namedKeyspaceMode,
    apiModeArgs: ['--api', 'v2', '--keyspace', keyspace],
  }),
  createApiModeSuite({
    name: 'raw-rust-v2-keyspace',
    language: 'rust',
    program: 'rust',
    command: 'raw',
    apiMode: namedKeyspaceMode,
    apiModeArgs: ['--keyspace', keyspace],
    fastSkipReason: 'raw-head-v2-keyspace covers the same keys with client-go',
  }),
  createApiModeSuite({
    name: 'txn-rust-v2-keyspace',
    language: 'rust',
    program: 'rust',
    command: 'txn',
    apiMode: namedKeyspaceMode,
    apiModeArgs: ['--keyspace', keyspace],
    fastSkipReason: 'txn-head-v2-keyspace covers the same keys with client-go',
  }),
  createApiModeSuite({
    name: 'raw-java-v2',
    language: 'java',
    program: 'java',
    command: 'raw',
    apiMode: defaultKeyspaceMode,
    apiModeArgs: ['--api', 'v2'],
    fastSkipReason: 'raw-head-v2-keyspace sends the same requests',
  }),
  keyspaceIsolationSuite,
]

import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'

const root = join(import.meta.dirname, '..')
const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '*.ts', '*.tsx', '*.md'], {
  cwd: root,
  encoding: 'utf8',
})
  .split('\n')
  .filter((path) => !path.includes('/gen/'))
  // Git still lists a deleted file until its removal is staged.
  .filter((path) => existsSync(join(root, path)))
const sources = files.filter((path) => /^(packages\/[^/]+|wasm)\/(src|compliance)\/.*\.ts$/.test(path))
/** All code that may handle the keys of API V2, including that in guides. Tests spell out the bytes on purpose. */
const keyUsers = files.filter((path) =>
  /^((packages|examples)\/[^/]+|sim)\/(src|pages)\/|^docs\/.*\.md$|README\.md$/.test(path),
)

/** Comments may name what code may not do. */
function codeOf(path: string): string {
  const text = readFileSync(join(root, path), 'utf8')
  const code = path.endsWith('.md') ? (text.match(/^```[jt]s\b[\s\S]*?^```/gm) ?? []).join('\n') : text
  return code.replace(/\/\*[\s\S]*?\*\//g, '').replace(/(^|\s)\/\/.*$/gm, '')
}

interface Rule {
  readonly title: string
  readonly banned: RegExp
  /** Default: the sources of the packages. */
  readonly paths?: readonly string[]
  /** Paths that are exempt from the rule. */
  readonly except: readonly string[]
}

const rules: readonly Rule[] = [
  {
    title: 'time comes from Clock',
    banned: /\bDate\.now\b|\bnew Date\(\)|\bperformance\.now\b|\bset(Timeout|Interval)\b/,
    except: ['packages/core/src/system-clock.ts', 'packages/core/src/timers.ts'],
  },
  {
    title: 'randomness comes from Random',
    banned: /\bMath\.random\b|\bgetRandomValues\b|\brandomBytes\b/,
    // RocksDB does not run in the simulator.
    except: ['packages/core/src/system-random.ts', 'packages/rocksdb-engine/src/unique-directory.ts'],
  },
  {
    title: 'errors are distinguished by class or code',
    banned: /(\bmessage|String\(error\))\.includes\(/,
    // RocksDB does not always report an errno: a full disk or exceeded quota appears only in the message.
    // PD's protocol has no error type for a duplicate store address.
    except: ['packages/server/src/store/join-store.ts', 'packages/rocksdb-engine/src/rocksdb-errors.ts'],
  },
  { title: 'a view of a view ends where that does', banned: /\.buffer, [\w.#]+\.byteOffset\)/, except: [] },
  {
    title: 'bytes are not copied with slice(), which returns a view of a Buffer',
    banned: /\.slice\(\)/,
    // These copy only arrays that they have allocated themselves.
    except: [
      'kv/src/expiry.ts',
      'memory/src/copy-on-write-tree.ts',
      'memory/src/paged-bytes.ts',
      'pd-server/src/key-visualizer/heatmap-rows.ts',
      'raft-engine/src/tools/batch-rewriter.ts',
      'telemetry/src/prometheus-telemetry.ts',
    ].map((path) => `packages/${path}`),
  },
  {
    title: 'the mode bytes of keys come from api-v2',
    paths: keyUsers,
    banned:
      /\b0x(6d|72|74|78)\b|\[0\]!? [!=]== (109|114|116|120)\b|(from\(|encode\(|prefix: )'[mrtx]'|'[mrtx]'\.charCodeAt|['`]([rx]\\(0|x00)|7[28]0000)/,
    // The others have the same letters as tags in formats of their own.
    except: [
      'api-v2/',
      'coprocessor/src/codec/row.ts',
      'mvcc/src/lock-record.ts',
      'raftstore/src/wire/read-index-context.ts',
    ].map((path) => `packages/${path}`),
  },
  {
    title: 'the sizes of a keyspace prefix and of its ID come from api-v2',
    paths: keyUsers,
    banned:
      /key\.(subarray|slice)\(([01], )?4\b|key\.length [<>]=? 4\b|key\[1\]!? << 16|\? 4 : 0\b|\b0xff_?ffff\b|2 \*\* 24 - 1/i,
    // The others have the same numbers in UTF-8 and in MySQL's packed time.
    except: ['packages/api-v2/', 'packages/core/src/escaped-text.ts', 'packages/coprocessor/src/codec/time.ts'],
  },
  {
    title: 'code tests the capabilities of an API version, and not its name',
    paths: keyUsers,
    banned: /([!=]==\s+|case |(startsWith|includes)\()'V(1|1ttl|2)'|'V(1|1ttl|2)'(\s+[!=]==|\]\.includes)/,
    // The first maps the config to a version. The second picks TiKV's wording for a switch between two versions.
    except: ['packages/server/src/store/api-version.ts', 'packages/raftstore/src/errors.ts'],
  },
  { title: 'no object literal is spread into another', banned: /\.\.\.\{/, except: [] },
  { title: 'exports are named one by one', banned: /^export \* from/m, except: [] },
  {
    title: 'these packages also run in browsers',
    banned: /from 'node:/,
    except: [
      'access-control',
      'admin',
      'client/src/pd-http',
      'coprocessor',
      'dashboard',
      'file-io',
      'file-io-native',
      'grpc',
      'kv',
      'profiler',
      'rocksdb-engine',
      'server',
      'sqlite-engine',
      'status-server',
      'stratakv',
      'telemetry',
      'tikv-service',
    ]
      .map((name) => `packages/${name}/`)
      // Only the entry point `@stratakv/flow-control/level` imports it.
      .concat('packages/flow-control/src/signals/level-signals.ts'),
  },
]

describe('source rules', () => {
  it('finds the sources', () => {
    expect(sources.length).toBeGreaterThan(50)
  })

  for (const rule of rules) {
    it(rule.title, () => {
      const broken = (rule.paths ?? sources).filter(
        (path) => !rule.except.some((allowed) => path.startsWith(allowed)) && rule.banned.test(codeOf(path)),
      )
      expect(broken).toEqual([])
    })
  }

  it('has no two error classes with the same name', () => {
    const names = sources.flatMap((path) => codeOf(path).match(/(?<=\bclass )\w+Error\b/g) ?? [])
    expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([])
  })

  it('has no npm script that starts a tool without installing its dependencies', () => {
    const scripts: Record<string, string> = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).scripts
    const startsToolDirectly = /node tools\/(?!run\.mjs)/
    expect(Object.values(scripts).filter((script) => startsToolDirectly.test(script))).toEqual([])
  })

  it('has no generically named files', () => {
    expect(sources.filter((path) => /\/(utils?|helpers?|common|misc)\b/.test(path))).toEqual([])
  })
})

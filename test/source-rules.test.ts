import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'

const root = join(import.meta.dirname, '..')
const sources = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '*.ts'], { cwd: root, encoding: 'utf8' })
  .split('\n')
  .filter((path) => /^(packages\/[^/]+|wasm)\/(src|compliance)\//.test(path) && !path.includes('/gen/'))
  // Git still lists a deleted file until its removal is staged.
  .filter((path) => existsSync(join(root, path)))

/** Comments may name what code may not do. */
function codeOf(path: string): string {
  return readFileSync(join(root, path), 'utf8')
    .replace(/\/\*[\s\S]*?\*\//g, '')
    .replace(/(^|\s)\/\/.*$/gm, '')
}

interface Rule {
  readonly title: string
  readonly banned: RegExp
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
      const broken = sources.filter(
        (path) => !rule.except.some((allowed) => path.startsWith(allowed)) && rule.banned.test(codeOf(path)),
      )
      expect(broken).toEqual([])
    })
  }

  it('has no two error classes with the same name', () => {
    const names = sources.flatMap((path) => codeOf(path).match(/(?<=\bclass )\w+Error\b/g) ?? [])
    expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([])
  })

  it('has no generically named files', () => {
    expect(sources.filter((path) => /\/(utils?|helpers?|common|misc)\b/.test(path))).toEqual([])
  })
})

import { type Data, formatData, toHex } from './data.ts'

/** Overrides of the default engine options. Sizes are in bytes. */
export interface OpenOptions {
  readonly formatVersion: 1 | 2
  readonly targetFileSize?: number
  readonly purgeThreshold?: number
  readonly purgeRewriteThreshold?: number
  /** 0 disables compression, and 1 compresses every batch. */
  readonly compressionThreshold?: number
}

export type ScriptChange =
  | {
      readonly type: 'append'
      readonly region: number
      readonly firstIndex: number
      readonly term: number
      readonly entries: readonly Data[]
    }
  | { readonly type: 'put'; readonly region: number; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'delete'; readonly region: number; readonly key: Uint8Array }
  | { readonly type: 'compact'; readonly region: number; readonly index: number }
  | { readonly type: 'clean'; readonly region: number }

export type Step =
  /** Opens the engine, closing it first if it is open. */
  | { readonly type: 'open'; readonly options: OpenOptions }
  /** Writes one batch. */
  | { readonly type: 'write'; readonly changes: readonly ScriptChange[]; readonly sync: boolean }
  | { readonly type: 'purge' }
  /** Rewrites the whole append queue or rewrite queue. Only the Rust crate raft-engine 0.4.2 supports this. */
  | { readonly type: 'rewrite-append' | 'rewrite-rewrite' }
  /** Exits without closing the engine. Must be the last step. */
  | { readonly type: 'crash' }

/** The steps that a Raft Engine implementation runs on one log directory. */
export type Script = readonly Step[]

/**
 * Formats a script in the grammar of `raft-engine-rs/src/script.rs`. Pass `withFormatVersion: false` for a program that
 * supports only one format version.
 */
export function formatScript(script: Script, withFormatVersion: boolean): string {
  return script.flatMap((step) => stepLines(step, withFormatVersion)).join('\n')
}

function stepLines(step: Step, withFormatVersion: boolean): readonly string[] {
  switch (step.type) {
    case 'open':
      return [`open ${formatOptions(step.options, withFormatVersion).join(' ')}`]
    case 'write':
      return [...step.changes.map(changeLine), step.sync ? 'write sync' : 'write']
    default:
      return [step.type]
  }
}

function formatOptions(options: OpenOptions, withFormatVersion: boolean): readonly string[] {
  return [
    ['format-version', withFormatVersion ? options.formatVersion : undefined],
    ['target-file-size', options.targetFileSize],
    ['purge-threshold', options.purgeThreshold],
    ['purge-rewrite-threshold', options.purgeRewriteThreshold],
    ['compression-threshold', options.compressionThreshold],
  ].flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`]))
}

function changeLine(change: ScriptChange): string {
  const { type, region } = change
  switch (type) {
    case 'append':
      return [type, region, change.firstIndex, change.term, ...change.entries.map(formatData)].join(' ')
    case 'put':
      return `${type} ${region} ${toHex(change.key)} ${toHex(change.value) || '-'}`
    case 'delete':
      return `${type} ${region} ${toHex(change.key)}`
    case 'compact':
      return `${type} ${region} ${change.index}`
    case 'clean':
      return `${type} ${region}`
  }
}

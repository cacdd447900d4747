import { fromHex } from '@stratakv/core/internal'
import { formatValue as formatValueText, isJson } from '../../src/internal.ts'
import { formatTime } from '../ui/time-format.ts'
import type { formats } from './keys-view.ts'

/** A value, possibly truncated, as sent by the node. */
export interface StoredValue {
  /** A prefix of the value, in hex: the whole value unless it was truncated. */
  readonly prefix: string
  /** Size of the whole value. */
  readonly byte_count: number
  /** When a record of `@stratakv/kv` expires, in Unix milliseconds. */
  readonly expires_at_ms?: number
}

const hexLineBytes = 16
/** Deeper levels are not indented further, because the output would grow quadratically. */
const maxIndentDepth = 32

/** Formats a value for display. Text keeps its line breaks, and binary bytes are escaped. */
export function formatValue({ prefix, byte_count }: StoredValue, format: keyof typeof formats): string {
  const bytes = fromHex(prefix)
  if (format === 'hex') return formatHexDump(bytes)
  const text = formatValueText(bytes, true)
  return format === 'auto' && bytes.length === byte_count && isJson(text) ? indentJson(text) : text
}

/** Formats the start of a value on one line. */
export function formatPreview({ prefix, byte_count }: StoredValue): string {
  const bytes = fromHex(prefix)
  return `${formatValueText(bytes)}${bytes.length < byte_count ? '…' : ''}`
}

/** Formats the expiry time of a value, or returns `undefined` if it has none. */
export function formatExpiry(value: StoredValue | null, nowMs = Date.now()): string | undefined {
  const atMs = value?.expires_at_ms
  if (atMs === undefined) return undefined
  const isThisYear = new Date(atMs).getFullYear() === new Date(nowMs).getFullYear()
  return `${atMs <= nowMs ? 'expired' : 'expires'} ${isThisYear ? formatTime(atMs, nowMs) : new Date(atMs).toLocaleString()}`
}

/** Changes only whitespace. `JSON.parse` would round large numbers, reorder keys and drop duplicate ones. */
function indentJson(text: string): string {
  let depth = 0
  const lineBreak = () => `\n${'  '.repeat(Math.min(depth, maxIndentDepth))}`
  return text.replace(/"(?:[^"\\]|\\.)*"|\[\s*\]|\{\s*\}|[[\]{},:]|\s+/g, (token) => {
    if (token === '[' || token === '{') depth++
    if (token === ']' || token === '}') depth--
    if (/^[[{,]$/.test(token)) return token + lineBreak()
    if (/^[\]}]$/.test(token)) return lineBreak() + token
    return token === ':' ? ': ' : token.trim()
  })
}

/** Formats a hex dump: each line has the offset, 16 bytes, and their ASCII characters. */
function formatHexDump(bytes: Uint8Array): string {
  const lines: string[] = []
  for (let offset = 0; offset < bytes.length; offset += hexLineBytes) {
    const lineBytes = bytes.subarray(offset, offset + hexLineBytes)
    const digits = Array.from(lineBytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ')
    const text = Array.from(lineBytes, (byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join(
      '',
    )
    lines.push(`${offset.toString(16).padStart(6, '0')}  ${digits.padEnd(hexLineBytes * 3 - 1)}  ${text}`)
  }
  return lines.join('\n')
}

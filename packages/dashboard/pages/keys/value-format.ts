import { fromHex, toEscapedText } from '@stratakv/core'
import type { formats } from './keys-view.ts'

/** A value, possibly truncated, as sent by the node. */
export interface StoredValue {
  /** A prefix of the value, in hex: the whole value unless it was truncated. */
  readonly prefix: string
  /** Size of the whole value. */
  readonly byte_count: number
}

const newline = 0x0a
const hexLineBytes = 16

/** Formats a value for display. Text keeps its line breaks, and binary bytes are escaped. */
export function formatValue({ prefix, byte_count }: StoredValue, format: keyof typeof formats): string {
  const bytes = fromHex(prefix)
  if (format === 'hex') return formatHexDump(bytes)
  if (format === 'text') return formatText(bytes)
  if (bytes.length < byte_count) return `${formatText(bytes)}\n(truncated, so it cannot be parsed as JSON)`
  try {
    return JSON.stringify(JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)), undefined, 2)
  } catch {
    return `${formatText(bytes)}\n(not valid JSON)`
  }
}

/** Formats the start of a value on one line. */
export function formatPreview({ prefix, byte_count }: StoredValue): string {
  const bytes = fromHex(prefix)
  return `${toEscapedText(bytes)}${bytes.length < byte_count ? '…' : ''}`
}

function formatText(bytes: Uint8Array): string {
  const lines: string[] = []
  let from = 0
  for (let newlineIndex = bytes.indexOf(newline); newlineIndex >= 0; newlineIndex = bytes.indexOf(newline, from)) {
    lines.push(toEscapedText(bytes.subarray(from, newlineIndex)))
    from = newlineIndex + 1
  }
  return [...lines, toEscapedText(bytes.subarray(from))].join('\n')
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

import { batchChecksumBytes } from '../format/batch-header.ts'
import { LogBatchWriter } from '../format/batch-writer.ts'
import type { FormatVersion } from '../format/file-header.ts'
import { type LogItem, slicePayloads } from './item-list.ts'
import type { ScannedBatch } from './log-file-scan.ts'
import type { LogToolContext } from './tool-deps.ts'

/** Creates modified copies of batches: signed for another file, or with different items. */
export class BatchRewriter {
  readonly #uncompressedWriter: LogBatchWriter
  readonly #lz4Writer: LogBatchWriter

  constructor(deps: LogToolContext) {
    const createWriter = (compressionThresholdBytes: number) =>
      new LogBatchWriter(deps, { compressionThresholdBytes, compressionAcceleration: 1 })
    this.#uncompressedWriter = createWriter(0)
    this.#lz4Writer = createWriter(1)
  }

  /**
   * Returns the batch re-signed for another file. `from` and `to` are the signatures of the source and target files.
   */
  withSignature({ bytes }: ScannedBatch, from: number, to: number): Uint8Array {
    if (from === to) return bytes
    const copy = new Uint8Array(bytes)
    const view = new DataView(copy.buffer, copy.length - batchChecksumBytes)
    view.setUint32(0, view.getUint32(0, true) ^ from ^ to, true)
    return copy
  }

  /**
   * Builds a batch from `items`, or returns undefined if there are none. `entryData` holds the uncompressed entry
   * payloads that the items refer to.
   */
  assemble(
    items: readonly LogItem[],
    entryData: Uint8Array,
    compression: ScannedBatch['header']['compression'],
    version: FormatVersion,
    seq: number,
  ): Uint8Array | undefined {
    if (items.length === 0) return undefined
    const writer = compression === 'lz4' ? this.#lz4Writer : this.#uncompressedWriter
    writer.begin()
    for (const item of items) addItem(writer, item, entryData)
    const sealed = writer.seal()
    writer.sign(sealed, version, seq)
    const bytes = writer.bytes(sealed.offset, sealed.totalBytes).slice()
    writer.reset()
    return bytes
  }
}

function addItem(writer: LogBatchWriter, item: LogItem, entryData: Uint8Array): void {
  switch (item.type) {
    case 'entries':
      writer.addEntries(item.regionId, item.firstIndex, slicePayloads(item, entryData))
      break
    case 'put':
      writer.addPut(item.regionId, item.key, item.value)
      break
    case 'delete':
      writer.addDelete(item.regionId, item.key)
      break
    case 'compact':
      writer.addCompact(item.regionId, item.index)
      break
    case 'clean':
      writer.addClean(item.regionId)
      break
  }
}

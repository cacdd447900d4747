import * as coprocessor from '@stratakv/proto/coprocessor'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { BatchedCommands } from './commands.ts'

/**
 * BatchCommands commands that TiKV supports and StrataKV does not. An empty response would look like success or
 * leave the client waiting, so each returns an error in the field that clients check. As unary calls, they fail with
 * UNIMPLEMENTED.
 */
export const unsupportedCommands: BatchedCommands = {
  gc: {
    run: () =>
      kvrpcpb.GCResponse.create({
        error: kvrpcpb.KeyError.create({ abort: unsupported('KvGC', 'advance the GC safe point in PD') }),
      }),
  },
  import: {
    run: () => kvrpcpb.ImportResponse.create({ error: unsupported('KvImport', 'write with KvPrewrite and KvCommit') }),
  },
  prepareFlashbackToVersion: {
    run: () =>
      kvrpcpb.PrepareFlashbackToVersionResponse.create({
        error: unsupported('KvPrepareFlashbackToVersion', 'restore a backup'),
      }),
  },
  flashbackToVersion: {
    run: () =>
      kvrpcpb.FlashbackToVersionResponse.create({ error: unsupported('KvFlashbackToVersion', 'restore a backup') }),
  },
  flush: {
    run: () =>
      kvrpcpb.FlushResponse.create({
        errors: [kvrpcpb.KeyError.create({ abort: unsupported('KvFlush', 'turn off pipelined transactions') })],
      }),
  },
  bufferBatchGet: {
    run: () =>
      kvrpcpb.BufferBatchGetResponse.create({
        error: kvrpcpb.KeyError.create({ abort: unsupported('KvBufferBatchGet', 'turn off pipelined transactions') }),
      }),
  },
  coprocessor: {
    run: () => coprocessor.Response.create({ otherError: unsupported('Coprocessor', 'read with KvScan') }),
  },
  rawCoprocessor: {
    run: () => kvrpcpb.RawCoprocessorResponse.create({ error: unsupported('RawCoprocessor', 'read with RawScan') }),
  },
}

function unsupported(command: string, alternative: string): string {
  return `${command} is not supported by this version: ${alternative}`
}

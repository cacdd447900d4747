import * as coprocessor from '@stratakv/proto/coprocessor'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { BatchedCommands } from './commands.ts'

/**
 * BatchCommands commands that TiKV supports and this version does not. An empty response would look like success or
 * leave the client waiting, so each returns an error in the field that clients check. As unary calls, they fail with
 * UNIMPLEMENTED.
 */
export const unservedCommands: BatchedCommands = {
  gc: {
    run: () =>
      kvrpcpb.GCResponse.create({
        error: kvrpcpb.KeyError.create({ abort: unserved('KvGC', 'advance the GC safe point in PD') }),
      }),
  },
  import: {
    run: () => kvrpcpb.ImportResponse.create({ error: unserved('KvImport', 'write with KvPrewrite and KvCommit') }),
  },
  prepareFlashbackToVersion: {
    run: () =>
      kvrpcpb.PrepareFlashbackToVersionResponse.create({
        error: unserved('KvPrepareFlashbackToVersion', 'restore a backup'),
      }),
  },
  flashbackToVersion: {
    run: () =>
      kvrpcpb.FlashbackToVersionResponse.create({ error: unserved('KvFlashbackToVersion', 'restore a backup') }),
  },
  flush: {
    run: () =>
      kvrpcpb.FlushResponse.create({
        errors: [kvrpcpb.KeyError.create({ abort: unserved('KvFlush', 'turn off pipelined transactions') })],
      }),
  },
  bufferBatchGet: {
    run: () =>
      kvrpcpb.BufferBatchGetResponse.create({
        error: kvrpcpb.KeyError.create({ abort: unserved('KvBufferBatchGet', 'turn off pipelined transactions') }),
      }),
  },
  coprocessor: {
    run: () => coprocessor.Response.create({ otherError: unserved('Coprocessor', 'read with KvScan') }),
  },
  rawCoprocessor: {
    run: () => kvrpcpb.RawCoprocessorResponse.create({ error: unserved('RawCoprocessor', 'read with RawScan') }),
  },
}

function unserved(command: string, instead: string): string {
  return `${command} is not supported by this version: ${instead}`
}

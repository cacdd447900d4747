import * as coprocessor from '@stratakv/proto/coprocessor'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { BatchedCommands } from './commands.ts'

/**
 * Commands that TiKV has in BatchCommands and this version does not. An empty answer would look like success or leave the client
 * waiting. So each of these commands answers with an error, in the field where clients look for errors. As separate calls the same commands
 * get the status UNIMPLEMENTED.
 */
export const unservedCommands: BatchedCommands = {
  gc: {
    run: () =>
      kvrpcpb.GCResponse.create({
        error: kvrpcpb.KeyError.create({ abort: unserved('KvGC', 'move the safe point at the placement driver') }),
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
  return `${command} is not served by this version: ${instead}`
}

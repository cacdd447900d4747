import type { KvContext, LogIndex, MaybePromise, ReplicaRead } from '@stratakv/core'
import { errorMessage } from '@stratakv/core/internal'
import { encodeKey, KeyIsLockedError } from '@stratakv/mvcc'
import * as errorpb from '@stratakv/proto/errorpb'
import { type ReadIndexRequest, ReadIndexResponse } from '@stratakv/proto/kvrpcpb'
import { createCommandRunner, type ErrorReporter, type ErrorResponses } from './error-mapping.ts'
import { lockInfoToMessage } from './key-error-message.ts'
import { requestContext } from './request-context.ts'

/**
 * Resolves to the log index that a replica must have applied before it serves `read`.
 * @throws RegionError, KeyIsLockedError
 */
export type ReadIndex = (context: KvContext, read: ReplicaRead) => Promise<LogIndex>

const errorResponses: ErrorResponses<ReadIndexResponse> = {
  region: (regionError) => ReadIndexResponse.create({ regionError }),
  command: (error) =>
    error instanceof KeyIsLockedError
      ? ReadIndexResponse.create({ locked: lockInfoToMessage(error.lockInfo) })
      : ReadIndexResponse.create({
          regionError: errorpb.Error.create({ message: errorMessage(error) }),
        }),
}

/** Handles tikvpb.Tikv/ReadIndex. The request contains unencoded user keys. */
export function readIndexCommand(readIndex: ReadIndex, reportError: ErrorReporter) {
  const runCommand = createCommandRunner(reportError)
  return (request: ReadIndexRequest): MaybePromise<ReadIndexResponse> =>
    runCommand(errorResponses, async () => {
      const encodeBound = (key: Uint8Array) => (key.length === 0 ? key : encodeKey(key))
      const ranges = request.ranges.map(({ startKey, endKey }) => ({
        start: encodeBound(startKey),
        end: encodeBound(endKey),
      }))
      const index = await readIndex(requestContext(request.context).kv, { readTs: request.startTs, ranges })
      return ReadIndexResponse.create({ readIndex: index })
    })
}

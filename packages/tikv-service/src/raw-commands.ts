import { chain, type MaybePromise } from '@stratakv/core'
import { errorMessage, exceededLimit } from '@stratakv/core/internal'
import * as errorpb from '@stratakv/proto/errorpb'
import * as kvrpcpb from '@stratakv/proto/kvrpcpb'
import type { RawPair, RawStore } from '@stratakv/storage'
import { createCommandRunner, type ErrorReporter, type ErrorResponses, stringErrorResponses } from './error-mapping.ts'
import { keyErrorToMessage } from './key-error-message.ts'
import { rawReadContext, requestContext } from './request-context.ts'
import { unsupportedFieldError } from './unsupported-field.ts'

/** Error responses for a raw response with a list of pairs. TiKV puts the error in a single pair without a key. */
function pairErrorResponses<Res extends { regionError: errorpb.Error | undefined }>(
  empty: () => Res,
  listField: 'kvs' | 'pairs',
): ErrorResponses<Res> {
  return {
    region: (regionError) => ({ ...empty(), regionError }),
    command(error) {
      if (exceededLimit(error) !== 'response-size')
        return { ...empty(), [listField]: [kvrpcpb.KvPair.create({ error: keyErrorToMessage(error) })] }
      // client-go would take that pair for the region's only key. This is the region error that clients do not retry.
      const raftEntryTooLarge = errorpb.RaftEntryTooLarge.create()
      return { ...empty(), regionError: errorpb.Error.create({ message: errorMessage(error), raftEntryTooLarge }) }
    },
  }
}

const getErrors = stringErrorResponses(() => kvrpcpb.RawGetResponse.create())
const putErrors = stringErrorResponses(() => kvrpcpb.RawPutResponse.create())
const batchPutErrors = stringErrorResponses(() => kvrpcpb.RawBatchPutResponse.create())
const deleteErrors = stringErrorResponses(() => kvrpcpb.RawDeleteResponse.create())
const batchDeleteErrors = stringErrorResponses(() => kvrpcpb.RawBatchDeleteResponse.create())
const deleteRangeErrors = stringErrorResponses(() => kvrpcpb.RawDeleteRangeResponse.create())
const casErrors = stringErrorResponses(() => kvrpcpb.RawCASResponse.create())
const ttlErrors = stringErrorResponses(() => kvrpcpb.RawGetKeyTTLResponse.create())
const checksumErrors = stringErrorResponses(() => kvrpcpb.RawChecksumResponse.create())
const batchGetErrors = pairErrorResponses(() => kvrpcpb.RawBatchGetResponse.create(), 'pairs')
const scanErrors = pairErrorResponses(() => kvrpcpb.RawScanResponse.create(), 'kvs')
const batchScanErrors = pairErrorResponses(() => kvrpcpb.RawBatchScanResponse.create(), 'kvs')

function pairsToMessages(pairs: readonly RawPair[]): kvrpcpb.KvPair[] {
  return pairs.map(({ key, value }) => kvrpcpb.KvPair.create({ key, value }))
}

/** Creates the handlers of the raw commands of tikvpb.Tikv. Each maps a request message to a response message. */
export function createRawCommands(raw: RawStore, reportError: ErrorReporter) {
  const runCommand = createCommandRunner(reportError)
  return {
    rawGet: (request: kvrpcpb.RawGetRequest): MaybePromise<kvrpcpb.RawGetResponse> =>
      runCommand(getErrors, () =>
        chain(raw.get({ context: rawReadContext(request.context), cf: request.cf, key: request.key }), (value) =>
          value === undefined
            ? kvrpcpb.RawGetResponse.create({ notFound: true })
            : kvrpcpb.RawGetResponse.create({ value }),
        ),
      ),

    rawBatchGet: (request: kvrpcpb.RawBatchGetRequest): MaybePromise<kvrpcpb.RawBatchGetResponse> =>
      runCommand(batchGetErrors, () =>
        chain(raw.batchGet({ context: rawReadContext(request.context), cf: request.cf, keys: request.keys }), (pairs) =>
          kvrpcpb.RawBatchGetResponse.create({ pairs: pairsToMessages(pairs) }),
        ),
      ),

    rawPut: (request: kvrpcpb.RawPutRequest): MaybePromise<kvrpcpb.RawPutResponse> =>
      runCommand(putErrors, () =>
        chain(
          raw.put({
            context: requestContext(request.context),
            cf: request.cf,
            key: request.key,
            value: request.value,
            ttlSeconds: request.ttl,
            forCas: request.forCas,
          }),
          () => kvrpcpb.RawPutResponse.create(),
        ),
      ),

    rawBatchPut: (request: kvrpcpb.RawBatchPutRequest): MaybePromise<kvrpcpb.RawBatchPutResponse> =>
      runCommand(batchPutErrors, () =>
        chain(
          raw.batchPut({
            context: requestContext(request.context),
            cf: request.cf,
            pairs: request.pairs,
            ttlsSeconds: ttlsOf(request),
            forCas: request.forCas,
          }),
          () => kvrpcpb.RawBatchPutResponse.create(),
        ),
      ),

    rawDelete: (request: kvrpcpb.RawDeleteRequest): MaybePromise<kvrpcpb.RawDeleteResponse> =>
      runCommand(deleteErrors, () =>
        chain(
          raw.delete({
            context: requestContext(request.context),
            cf: request.cf,
            key: request.key,
            forCas: request.forCas,
          }),
          () => kvrpcpb.RawDeleteResponse.create(),
        ),
      ),

    rawBatchDelete: (request: kvrpcpb.RawBatchDeleteRequest): MaybePromise<kvrpcpb.RawBatchDeleteResponse> =>
      runCommand(batchDeleteErrors, () =>
        chain(
          raw.batchDelete({
            context: requestContext(request.context),
            cf: request.cf,
            keys: request.keys,
            forCas: request.forCas,
          }),
          () => kvrpcpb.RawBatchDeleteResponse.create(),
        ),
      ),

    rawScan: (request: kvrpcpb.RawScanRequest): MaybePromise<kvrpcpb.RawScanResponse> =>
      runCommand(scanErrors, () =>
        chain(
          raw.scan({
            context: rawReadContext(request.context),
            cf: request.cf,
            startKey: request.startKey,
            endKey: request.endKey,
            limit: request.limit,
            keyOnly: request.keyOnly,
            reverse: request.reverse,
          }),
          (pairs) => kvrpcpb.RawScanResponse.create({ kvs: pairsToMessages(pairs) }),
        ),
      ),

    rawBatchScan: (request: kvrpcpb.RawBatchScanRequest): MaybePromise<kvrpcpb.RawBatchScanResponse> =>
      runCommand(batchScanErrors, () =>
        chain(
          raw.batchScan({
            context: rawReadContext(request.context),
            cf: request.cf,
            ranges: request.ranges.map(({ startKey, endKey }) => ({ start: startKey, end: endKey })),
            eachLimit: request.eachLimit,
            keyOnly: request.keyOnly,
            reverse: request.reverse,
          }),
          (pairs) => kvrpcpb.RawBatchScanResponse.create({ kvs: pairsToMessages(pairs) }),
        ),
      ),

    rawDeleteRange: (request: kvrpcpb.RawDeleteRangeRequest): MaybePromise<kvrpcpb.RawDeleteRangeResponse> =>
      runCommand(deleteRangeErrors, () =>
        chain(
          raw.deleteRange({
            context: requestContext(request.context),
            cf: request.cf,
            startKey: request.startKey,
            endKey: request.endKey,
          }),
          () => kvrpcpb.RawDeleteRangeResponse.create(),
        ),
      ),

    rawCompareAndSwap: (request: kvrpcpb.RawCASRequest): MaybePromise<kvrpcpb.RawCASResponse> =>
      runCommand(casErrors, () =>
        chain(
          raw.compareAndSwap({
            context: requestContext(request.context),
            cf: request.cf,
            key: request.key,
            value: request.value,
            deletes: request.delete,
            previousValue: request.previousNotExist ? undefined : request.previousValue,
            ttlSeconds: request.ttl,
          }),
          ({ succeeded, previousValue }) =>
            previousValue === undefined
              ? kvrpcpb.RawCASResponse.create({ succeed: succeeded, previousNotExist: true })
              : kvrpcpb.RawCASResponse.create({ succeed: succeeded, previousValue }),
        ),
      ),

    rawGetKeyTTL: (request: kvrpcpb.RawGetKeyTTLRequest): MaybePromise<kvrpcpb.RawGetKeyTTLResponse> =>
      runCommand(ttlErrors, () =>
        chain(raw.getKeyTtl({ context: rawReadContext(request.context), cf: request.cf, key: request.key }), (ttl) =>
          ttl === undefined
            ? kvrpcpb.RawGetKeyTTLResponse.create({ notFound: true })
            : kvrpcpb.RawGetKeyTTLResponse.create({ ttl }),
        ),
      ),

    rawChecksum: (request: kvrpcpb.RawChecksumRequest): MaybePromise<kvrpcpb.RawChecksumResponse> =>
      runCommand(checksumErrors, () => {
        if (request.algorithm !== kvrpcpb.ChecksumAlgorithm.Crc64_Xor) {
          throw unsupportedFieldError(`algorithm = ${request.algorithm}`, 'use Crc64_Xor')
        }
        return chain(
          raw.checksum({
            context: rawReadContext(request.context),
            ranges: request.ranges.map(({ startKey, endKey }) => ({ start: startKey, end: endKey })),
          }),
          ({ checksum, totalKvCount, totalBytes }) =>
            kvrpcpb.RawChecksumResponse.create({ checksum, totalKvs: totalKvCount, totalBytes }),
        )
      }),
  }
}

/** Old clients send one `ttl` for all pairs instead of the list `ttls`. */
function ttlsOf(request: kvrpcpb.RawBatchPutRequest): number[] {
  if (request.ttls.length > 0) return request.ttls
  return request.ttl === 0 ? [] : [request.ttl]
}

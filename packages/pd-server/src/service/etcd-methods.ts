import type { MethodBinding } from '@stratakv/core'
import { assert } from '@stratakv/core/internal'
import { etcdClusterMethods, etcdKvMethods } from '@stratakv/proto'
import {
  type Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  Member,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type RangeResponse,
  type RequestOp,
  type ResponseHeader,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
} from '@stratakv/proto/etcdserverpb'
import { InvalidEtcdRequestError } from '../errors.ts'
import type {
  EtcdComparison,
  EtcdOperation,
  EtcdRangeOptions,
  EtcdRangeResponse,
  EtcdResponse,
  EtcdTransaction,
  EtcdTransactionResult,
} from '../etcd-transaction.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { bindEtcd, etcdHeader, keyValueMessage } from './etcd-call.ts'

/** etcd's KV service, and MemberList, which clients call at startup. */
export function etcdBindings(pd: EmbeddedPlacementDriver): MethodBinding[] {
  const write = async (operation: EtcdOperation) =>
    (await pd.etcd.transact({ comparisons: [], success: [operation], failure: [] })).responses[0]!
  return [
    bindEtcd(etcdClusterMethods.memberList, () => ({
      header: etcdHeader(pd),
      members: [Member.create({ id: pd.memberId, name: pd.name, clientURLs: [...pd.clientUrls] })],
    })),
    bindEtcd(etcdKvMethods.range, (request) =>
      rangeMessage(pd.etcd.range(request, request.limit, rangeOptions(request)), request, etcdHeader(pd)),
    ),
    bindEtcd(etcdKvMethods.put, async (request) => putMessage(pd, await write(putOperation(request)), request)),
    bindEtcd(etcdKvMethods.deleteRange, async (range) =>
      deleteMessage(pd, await write({ kind: 'delete', range }), range),
    ),
    bindEtcd(etcdKvMethods.txn, async (request) =>
      txnMessage(pd, await pd.etcd.transact(toTransaction(request)), request),
    ),
    bindEtcd(etcdKvMethods.compact, async ({ revision }) => {
      await pd.etcd.compact(revision)
      return { header: etcdHeader(pd) }
    }),
  ]
}

const sortFields: Record<number, EtcdRangeOptions['sortBy']> = {
  [RangeRequest_SortTarget.KEY]: 'key',
  [RangeRequest_SortTarget.VERSION]: 'version',
  [RangeRequest_SortTarget.CREATE]: 'createRevision',
  [RangeRequest_SortTarget.MOD]: 'modRevision',
  [RangeRequest_SortTarget.VALUE]: 'value',
}

function rangeOptions(request: RangeRequest): EtcdRangeOptions {
  const { revision, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision, sortOrder } = request
  const sortBy = sortFields[request.sortTarget]
  if (sortBy === undefined || !Object.values(RangeRequest_SortOrder).includes(sortOrder))
    throw new InvalidEtcdRequestError('invalid sort option')
  // A sort target without a sort order sorts in ascending order.
  const descending = sortOrder === RangeRequest_SortOrder.DESCEND
  return { revision, sortBy, descending, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision }
}

function putOperation({ key, value, lease, ignoreValue, ignoreLease }: PutRequest): EtcdOperation {
  return { kind: 'put', key, value, lease, ignoreValue, ignoreLease }
}

function toTransaction({ compare, success, failure }: TxnRequest): EtcdTransaction {
  return {
    comparisons: compare.map(toComparison),
    success: success.map(toOperation),
    failure: failure.map(toOperation),
  }
}

function toOperation({ request }: RequestOp): EtcdOperation {
  switch (request?.case) {
    case 'requestRange':
      return { kind: 'range', range: request.value, limit: request.value.limit, options: rangeOptions(request.value) }
    case 'requestPut':
      return putOperation(request.value)
    case 'requestDeleteRange':
      return { kind: 'delete', range: request.value }
    case 'requestTxn':
      return { kind: 'transaction', transaction: toTransaction(request.value) }
    case undefined:
      throw new InvalidEtcdRequestError('a transaction operation has no request')
  }
}

const comparisonResults: Record<number, EtcdComparison['result']> = {
  [Compare_CompareResult.EQUAL]: 'equal',
  [Compare_CompareResult.GREATER]: 'greater',
  [Compare_CompareResult.LESS]: 'less',
  [Compare_CompareResult.NOT_EQUAL]: 'not-equal',
}

/** Each target, with the operand of a comparison that omits it. */
const comparisonTargets: Record<number, EtcdComparison['target']> = {
  [Compare_CompareTarget.VERSION]: { field: 'version', value: 0 },
  [Compare_CompareTarget.CREATE]: { field: 'createRevision', value: 0 },
  [Compare_CompareTarget.MOD]: { field: 'modRevision', value: 0 },
  [Compare_CompareTarget.VALUE]: { field: 'value', value: new Uint8Array(0) },
  [Compare_CompareTarget.LEASE]: { field: 'lease', value: 0n },
}

function toComparison({ key, rangeEnd, targetUnion: operand, ...compare }: Compare): EtcdComparison {
  const result = comparisonResults[compare.result]
  if (result === undefined) throw new InvalidEtcdRequestError(`unknown Compare.result value ${compare.result}`)
  const target = comparisonTargets[compare.target]
  if (target === undefined) throw new InvalidEtcdRequestError(`unknown Compare.target value ${compare.target}`)
  if (operand === undefined) return { key, rangeEnd, result, target }
  if (operand.case !== target.field)
    throw new InvalidEtcdRequestError(`a comparison of ${target.field} has the operand ${operand.case}`)
  return { key, rangeEnd, result, target: { field: operand.case, value: operand.value } as EtcdComparison['target'] }
}

function txnMessage(pd: EmbeddedPlacementDriver, result: EtcdTransactionResult, request: TxnRequest): TxnResponse {
  const requested = result.succeeded ? request.success : request.failure
  return {
    header: etcdHeader(pd, result.revision),
    succeeded: result.succeeded,
    responses: result.responses.map((response, index) => ({ response: responseOp(pd, response, requested[index]!) })),
  }
}

function responseOp(
  pd: EmbeddedPlacementDriver,
  response: EtcdResponse,
  { request }: RequestOp,
): ResponseOp['response'] {
  switch (request?.case) {
    case 'requestRange':
      assert(response.kind === 'range', 'a range request has a range response')
      return { case: 'responseRange', value: rangeMessage(response, request.value, etcdHeader(pd, response.revision)) }
    case 'requestPut':
      return { case: 'responsePut', value: putMessage(pd, response, request.value) }
    case 'requestDeleteRange':
      return { case: 'responseDeleteRange', value: deleteMessage(pd, response, request.value) }
    default:
      assert(response.kind === 'transaction', 'a transaction has a transaction response')
      return { case: 'responseTxn', value: txnMessage(pd, response, request!.value) }
  }
}

function rangeMessage(response: EtcdRangeResponse, request: RangeRequest, header: ResponseHeader): RangeResponse {
  const { entries, count, more } = response
  if (request.countOnly) return { header, kvs: [], count, more: false }
  const kvs = entries.map((entry) => keyValueMessage(request.keysOnly ? { ...entry, value: new Uint8Array(0) } : entry))
  return { header, kvs, count, more }
}

function putMessage(pd: EmbeddedPlacementDriver, response: EtcdResponse, { prevKv }: PutRequest): PutResponse {
  assert(response.kind === 'put', 'a put has a put response')
  const previous = prevKv ? response.previous : undefined
  return { header: etcdHeader(pd, response.revision), prevKv: previous && keyValueMessage(previous) }
}

function deleteMessage(
  pd: EmbeddedPlacementDriver,
  response: EtcdResponse,
  { prevKv }: DeleteRangeRequest,
): DeleteRangeResponse {
  assert(response.kind === 'delete', 'a deletion has a delete response')
  return {
    header: etcdHeader(pd, response.revision),
    deleted: response.previous.length,
    prevKvs: prevKv ? response.previous.map(keyValueMessage) : [],
  }
}

import {
  assert,
  type MaybePromise,
  type MethodBinding,
  type MethodDefinition,
  RpcStatusError,
  rpcStatus,
  unary,
} from '@stratakv/core'
import { etcdClusterMethods, etcdKvMethods } from '@stratakv/proto'
import {
  type Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  DeleteRangeResponse,
  Member,
  type PutRequest,
  PutResponse,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RangeResponse,
  type RequestOp,
  type ResponseHeader,
  type ResponseOp,
} from '@stratakv/proto/etcdserverpb'
import { KeyValue } from '@stratakv/proto/mvccpb'
import { InvalidEtcdRequestError, PdLimitError } from '../errors.ts'
import type { EtcdComparison, EtcdKeyValue, EtcdOperation, EtcdRangeResponse, EtcdResponse } from '../etcd-kv.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { toStatusError } from './pd-call.ts'

/**
 * The subset of the etcd API that TiKV clients use at PD's address: MemberList at startup, and the KV RPCs. Other
 * features (leases, watches, old revisions) are rejected with an error that names the feature.
 */
export function etcdBindings(pd: EmbeddedPlacementDriver): MethodBinding[] {
  return [
    bindEtcd(etcdClusterMethods.memberList, () => ({
      header: header(pd, pd.etcd.revision),
      members: [Member.create({ id: pd.memberId, name: pd.name, clientURLs: [...pd.clientUrls] })],
    })),
    bindEtcd(etcdKvMethods.range, (request) => {
      const { range, limit } = rangeOperation(request)
      return rangeMessage(pd.etcd.range(range, limit), request, header(pd, pd.etcd.revision))
    }),
    bindEtcd(etcdKvMethods.put, async (request) => {
      const outcome = await pd.etcd.transact({ comparisons: [], success: [putOperation(request)], failure: [] })
      return putMessage(outcome.responses[0]!, request.prevKv, header(pd, outcome.revision))
    }),
    bindEtcd(etcdKvMethods.deleteRange, async (request) => {
      const operation: EtcdOperation = { kind: 'delete', range: { key: request.key, rangeEnd: request.rangeEnd } }
      const outcome = await pd.etcd.transact({ comparisons: [], success: [operation], failure: [] })
      return deleteMessage(outcome.responses[0]!, request.prevKv, header(pd, outcome.revision))
    }),
    bindEtcd(etcdKvMethods.txn, async (request) => {
      const outcome = await pd.etcd.transact({
        comparisons: request.compare.map(toComparison),
        success: request.success.map(toOperation),
        failure: request.failure.map(toOperation),
      })
      const requested = outcome.succeeded ? request.success : request.failure
      return {
        header: header(pd, outcome.revision),
        succeeded: outcome.succeeded,
        responses: outcome.responses.map((response, index) =>
          responseOp(response, requested[index]!, header(pd, outcome.revision)),
        ),
      }
    }),
  ]
}

function bindEtcd<Req, Res>(
  method: MethodDefinition<Req, Res>,
  handle: (request: Req) => MaybePromise<Res>,
): MethodBinding {
  return unary(method, async (request) => {
    try {
      return await handle(request)
    } catch (error) {
      if (error instanceof InvalidEtcdRequestError || error instanceof PdLimitError) {
        throw new RpcStatusError(rpcStatus.invalidArgument, error.message, { cause: error })
      }
      throw toStatusError(error)
    }
  })
}

/** Builds an etcd response header. The Raft term is always reported as 1. */
function header(pd: EmbeddedPlacementDriver, revision: number): ResponseHeader {
  return { clusterId: pd.id, memberId: pd.memberId, revision, raftTerm: 1 }
}

function rangeOperation(request: RangeRequest): Extract<EtcdOperation, { kind: 'range' }> {
  rejectIf(request.revision > 0, 'reading an old revision')
  rejectIf(request.minModRevision !== 0 || request.maxModRevision !== 0, 'filtering by mod revision')
  rejectIf(request.minCreateRevision !== 0 || request.maxCreateRevision !== 0, 'filtering by create revision')
  rejectIf(!Object.values(RangeRequest_SortOrder).includes(request.sortOrder), `sort_order ${request.sortOrder}`)
  // Check `sort_target` even if no sort order is given, because etcd then still sorts by that field, in ascending
  // order.
  rejectIf(request.sortTarget !== RangeRequest_SortTarget.KEY, 'sorting by a field other than the key')
  // For descending order, the limit is applied after the result is reversed.
  const limit = request.sortOrder === RangeRequest_SortOrder.DESCEND ? 0 : request.limit
  return { kind: 'range', range: { key: request.key, rangeEnd: request.rangeEnd }, limit }
}

function putOperation(request: PutRequest): EtcdOperation {
  rejectIf(request.lease !== 0n, 'leases')
  rejectIf(request.ignoreValue || request.ignoreLease, 'ignore_value and ignore_lease')
  return { kind: 'put', key: request.key, value: request.value }
}

function toOperation({ request }: RequestOp): EtcdOperation {
  switch (request?.case) {
    case 'requestRange':
      return rangeOperation(request.value)
    case 'requestPut':
      return putOperation(request.value)
    case 'requestDeleteRange':
      return { kind: 'delete', range: { key: request.value.key, rangeEnd: request.value.rangeEnd } }
    case 'requestTxn':
      throw new InvalidEtcdRequestError('nested transactions are not supported')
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

const comparisonTargets: Record<number, NonNullable<Compare['targetUnion']>['case']> = {
  [Compare_CompareTarget.VERSION]: 'version',
  [Compare_CompareTarget.CREATE]: 'createRevision',
  [Compare_CompareTarget.MOD]: 'modRevision',
  [Compare_CompareTarget.VALUE]: 'value',
  [Compare_CompareTarget.LEASE]: 'lease',
}

function toComparison(compare: Compare): EtcdComparison {
  rejectIf(compare.rangeEnd.length > 0, 'comparing a range')
  const result = comparisonResults[compare.result]
  if (result === undefined) throw new InvalidEtcdRequestError(`unknown Compare.result value ${compare.result}`)
  const target = compare.targetUnion
  rejectIf(
    target !== undefined && target.case !== comparisonTargets[compare.target],
    `a comparison whose target (${compare.target}) does not match its operand (${target?.case})`,
  )
  switch (target?.case) {
    case 'version':
    case 'createRevision':
    case 'modRevision':
      return { key: compare.key, result, target: { field: target.case, value: target.value } }
    case 'value':
      return { key: compare.key, result, target: { field: 'value', value: target.value } }
    case 'lease':
      throw new InvalidEtcdRequestError('leases are not supported')
    case undefined:
      throw new InvalidEtcdRequestError('a comparison has no target')
  }
}

function responseOp(response: EtcdResponse, { request }: RequestOp, responseHeader: ResponseHeader): ResponseOp {
  switch (request?.case) {
    case 'requestRange':
      assert(response.kind === 'range', 'a range request has a range response')
      return { response: { case: 'responseRange', value: rangeMessage(response, request.value, responseHeader) } }
    case 'requestPut':
      return { response: { case: 'responsePut', value: putMessage(response, request.value.prevKv, responseHeader) } }
    default: {
      const withPrevious = request?.case === 'requestDeleteRange' && request.value.prevKv
      return { response: { case: 'responseDeleteRange', value: deleteMessage(response, withPrevious, responseHeader) } }
    }
  }
}

function rangeMessage(
  response: EtcdRangeResponse,
  request: RangeRequest,
  responseHeader: ResponseHeader,
): RangeResponse {
  let { entries } = response
  const { count } = response
  if (request.sortOrder === RangeRequest_SortOrder.DESCEND) entries = [...entries].reverse()
  if (request.limit > 0) entries = entries.slice(0, request.limit)
  const kvs = request.countOnly ? [] : entries.map((entry) => keyValueMessage(entry, request.keysOnly))
  return RangeResponse.create({
    header: responseHeader,
    kvs,
    count,
    more: !request.countOnly && entries.length < count,
  })
}

function putMessage(response: EtcdResponse, withPrevious: boolean, responseHeader: ResponseHeader): PutResponse {
  const previous = response.kind === 'put' && withPrevious ? response.previous : undefined
  return PutResponse.create({ header: responseHeader, prevKv: previous && keyValueMessage(previous, false) })
}

function deleteMessage(
  response: EtcdResponse,
  withPrevious: boolean,
  responseHeader: ResponseHeader,
): DeleteRangeResponse {
  const previous = response.kind === 'delete' ? response.previous : []
  return DeleteRangeResponse.create({
    header: responseHeader,
    deleted: previous.length,
    prevKvs: withPrevious ? previous.map((entry) => keyValueMessage(entry, false)) : [],
  })
}

function keyValueMessage(entry: EtcdKeyValue, keyOnly: boolean): KeyValue {
  return KeyValue.create({
    key: entry.key,
    createRevision: entry.createRevision,
    modRevision: entry.modRevision,
    version: entry.version,
    ...(keyOnly ? {} : { value: entry.value }),
  })
}

function rejectIf(isUsed: boolean, feature: string): void {
  if (isUsed) throw new InvalidEtcdRequestError(`not supported: ${feature}`)
}

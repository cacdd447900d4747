import {
  accessRecordsPrefix,
  backupFollowerRecords,
  backupMarkRecords,
  ownRecordPrefixes,
  txnSafePointRecord,
} from '@stratakv/cluster-records'
import { etcdClusterMethods, etcdLeaseMethods, etcdWatchMethods, etcdKvMethods as kv } from '@stratakv/proto'
import type { RequestOp, TxnRequest } from '@stratakv/proto/etcdserverpb'
import type { Caller } from '../caller.ts'
import { auditOthers, everyRole, type MethodRule, type Rule, rule, rules } from './rule.ts'

/** One operation on the keys in `[start, end)`. The keys are in Latin-1, so strings compare as the bytes do. */
interface Access {
  readonly start: string
  readonly end: string
  /** What a write does, for the audit log. `undefined` for a read. */
  readonly change?: () => string
}

const latin1 = (bytes: Uint8Array) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
const utf8 = (bytes: Uint8Array) => JSON.stringify(new TextDecoder().decode(bytes.subarray(0, 4096)))

/** In etcd, an empty end selects one key, and a zero byte all keys from the first on. */
function read({ key, rangeEnd }: { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array }): Access {
  const [start, end] = [latin1(key), rangeEnd === undefined ? '' : latin1(rangeEnd)]
  return { start, end: end === '' ? `${start}\0` : end === '\0' ? '\uffff' : end }
}

const put = ({ key, value }: { key: Uint8Array; value: Uint8Array }): Access => ({
  ...read({ key }),
  change: () => `put ${utf8(key)}${latin1(key).startsWith(accessRecordsPrefix) ? ` ${utf8(value)}` : ''}`,
})
const remove = (range: { key: Uint8Array; rangeEnd: Uint8Array }): Access => ({
  ...read(range),
  change: () => `delete ${utf8(range.key)}${range.rangeEnd.length > 0 ? ` to ${utf8(range.rangeEnd)}` : ''}`,
})

function txn({ compare, success, failure }: TxnRequest): Access[] {
  const accessesOf = ({ request }: RequestOp): Access[] => {
    if (request === undefined) return []
    if (request.case === 'requestTxn') return txn(request.value)
    if (request.case === 'requestPut') return [put(request.value)]
    return [request.case === 'requestRange' ? read(request.value) : remove(request.value)]
  }
  return [...compare.map(read), ...[...success, ...failure].flatMap(accessesOf)]
}

const endOf = (prefix: string) => prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1)
const overlaps = ({ start, end }: Access, prefix: string) => start < endOf(prefix) && end > prefix
const isWithin = ({ start, end }: Access, prefix: string) => start >= prefix && start < end && end <= endOf(prefix)

/** Clients poll this key, and ours reads it as a prefix. */
const safePointKey = txnSafePointRecord.name
/** This excludes the cluster token, which is as good as the role `admin` on the HTTP ports. */
const readByBackups = ['/stratakv/']
const writtenByBackups = [backupMarkRecords.prefix, backupFollowerRecords.prefix]

function isAllowed(access: Access, caller: Caller): boolean {
  const isRead = access.change === undefined
  if (isRead && access.start === safePointKey && access.end <= endOf(safePointKey)) return true
  const backupPrefixes = isRead ? readByBackups : writtenByBackups
  if (caller.has('backup') && backupPrefixes.some((prefix) => isWithin(access, prefix))) return true
  return caller.has('tidb') && !ownRecordPrefixes.some((prefix) => overlaps(access, prefix))
}

function keyRule<Req>(roles: Rule['roles'], accessesOf: (request: Req) => readonly Access[]): Rule<Req, never> {
  return {
    roles,
    limit:
      "tidb may use all keys but StrataKV's own, backup those that a backup needs, and others only read the safe point",
    check: (request, caller) =>
      accessesOf(request).every((access) => isAllowed(access, caller))
        ? undefined
        : { denial: 'it may not use these etcd keys' },
    audit(request, caller) {
      const isLogged = (access: Access) => caller.has('admin') || overlaps(access, accessRecordsPrefix)
      const changes = accessesOf(request).flatMap((access) =>
        access.change && isLogged(access) ? [access.change()] : [],
      )
      return changes.length === 0 ? undefined : changes.join('; ')
    },
  }
}

const writers = ['admin', 'tidb', 'backup'] as const

/** PD's subset of etcd's API. */
export const etcdRules: readonly MethodRule[] = [
  rule(
    kv.range,
    keyRule(everyRole, (request) => [read(request)]),
  ),
  rule(
    kv.put,
    keyRule(writers, (request) => [put(request)]),
  ),
  rule(
    kv.deleteRange,
    keyRule(writers, (request) => [remove(request)]),
  ),
  rule(kv.txn, keyRule(writers, txn)),
  rule(
    etcdWatchMethods.watch,
    keyRule(['admin', 'tidb'], ({ requestUnion: request }) =>
      request?.case === 'createRequest' ? [read(request.value)] : [],
    ),
  ),
  ...rules({ roles: ['admin'], audit: auditOthers }, kv.compact),
  ...rules({ roles: ['admin', 'tidb'] }, ...Object.values(etcdLeaseMethods)),
  ...rules({ roles: everyRole }, etcdClusterMethods.memberList),
]

import type { tikvMethods } from './gen/methods.ts'

/** The commands that only read. Repeating one, or discarding its response, is harmless. */
export const readCommandNames = [
  'kvGet',
  'kvBatchGet',
  'kvScan',
  'kvScanLock',
  'kvBufferBatchGet',
  'rawGet',
  'rawBatchGet',
  'rawScan',
  'rawBatchScan',
  'rawGetKeyTTL',
  'rawChecksum',
  'coprocessor',
  'mvccGetByKey',
  'mvccGetByStartTs',
  'readIndex',
] as const

/** The methods of `tikvMethods` that work on a store's data. Most can also be sent in BatchCommands. */
export const commandNames = [
  ...readCommandNames,
  'kvPrewrite',
  'kvCommit',
  'kvCleanup',
  'kvBatchRollback',
  'kvPessimisticLock',
  'kvPessimisticRollback',
  'kvResolveLock',
  'kvCheckTxnStatus',
  'kvCheckSecondaryLocks',
  'kvTxnHeartBeat',
  'kvDeleteRange',
  'kvGC',
  'kvImport',
  'kvFlush',
  'kvPrepareFlashbackToVersion',
  'kvFlashbackToVersion',
  'rawPut',
  'rawBatchPut',
  'rawDelete',
  'rawBatchDelete',
  'rawDeleteRange',
  'rawCompareAndSwap',
  'rawCoprocessor',
  'unsafeDestroyRange',
  'splitRegion',
] as const

/** The name of a TiKV command in `tikvMethods`, such as `kvPrewrite`. */
export type CommandName = (typeof commandNames)[number]

/** The request message of a command, such as `PrewriteRequest` for `kvPrewrite`. */
export type RequestOf<Name extends CommandName> = ReturnType<(typeof tikvMethods)[Name]['request']['decode']>

/** The response message of a command, such as `PrewriteResponse` for `kvPrewrite`. */
export type ResponseOf<Name extends CommandName> = ReturnType<(typeof tikvMethods)[Name]['response']['decode']>

/** BatchCommands names the transactional commands without their prefix: `get` for `kvGet`, and `gc` for `kvGC`. */
export function batchedName(methodName: string): string {
  return methodName.replace(/^kv([A-Z]+)/, (_, capitals: string) => capitals.toLowerCase())
}

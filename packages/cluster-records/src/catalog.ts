import type { ClusterRecord } from '@stratakv/core'
import { accessModeRecord, clusterTokenRecord, grantRecords } from './access.ts'
import { backupFollowerRecords, backupMarkRecords, restoreRecords } from './backups.ts'
import { externalGcRecord, gcCursorRecord, snapshotUseRecords, txnSafePointRecord } from './gc.ts'
import { keyspaceDeletionRecords } from './keyspaces.ts'
import { MalformedRecordError, type RecordFamily, type TypedRecord } from './record.ts'
import {
  apiVersionRecord,
  generationRecords,
  rangeDeletionRecords,
  removedStoreRecords,
  startCountRecords,
} from './stores.ts'
import { externalTimestampRecord } from './tidb.ts'

/** The prefixes of StrataKV's own records. The second has the cluster token. */
export const ownRecordPrefixes: readonly string[] = ['/stratakv/', 'stratakv/']

const singleRecords: readonly TypedRecord<unknown>[] = [
  accessModeRecord,
  apiVersionRecord,
  clusterTokenRecord,
  externalGcRecord,
  externalTimestampRecord,
  gcCursorRecord,
  txnSafePointRecord,
]

const families: readonly RecordFamily<unknown, unknown>[] = [
  backupFollowerRecords,
  backupMarkRecords,
  generationRecords,
  grantRecords,
  keyspaceDeletionRecords,
  rangeDeletionRecords,
  removedStoreRecords,
  restoreRecords,
  snapshotUseRecords,
  startCountRecords,
]

/** Returns the error that reading a record would throw, or `undefined` if it is well-formed or has an unknown name. */
export function findRecordError({
  name,
  text,
}: Pick<ClusterRecord, 'name' | 'text'>): MalformedRecordError | undefined {
  try {
    const family = families.find(({ prefix }) => name.startsWith(prefix))
    const record = family?.of(family.idOf(name)) ?? singleRecords.find((each) => each.name === name)
    record?.decode(text)
    return undefined
  } catch (error) {
    if (error instanceof MalformedRecordError) return error
    throw error
  }
}

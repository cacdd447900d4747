import type { FuzzTarget } from '@stratakv/testkit/internal'
import {
  backupBlockHeaderTarget,
  backupFileHeaderTarget,
  backupJsonChecksumTarget,
  backupManifestTarget,
  backupPairsTarget,
} from '../../packages/admin/test/backup.fuzz.ts'
import {
  coprocessorFunctionTarget,
  coprocessorRequestTarget,
  coprocessorRowTarget,
} from '../../packages/coprocessor/test/requests.fuzz.ts'
import { keyTarget, lockTarget, writeTarget } from '../../packages/mvcc/test/records.fuzz.ts'
import { scannerTarget } from '../../packages/mvcc/test/scanner.fuzz.ts'
import {
  decimalTarget,
  etcdEntryTarget,
  metadataFileTarget,
  metadataRecordTarget,
  percentTarget,
  regionRecordTarget,
  serviceSafePointTarget,
  storeRecordTarget,
} from '../../packages/pd-server/test/metadata.fuzz.ts'
import { wireTargets } from '../../packages/proto/test/wire.fuzz.ts'
import {
  batchTarget,
  entriesBlockTarget,
  fileHeaderTarget,
  fileNameTarget,
  sealedBatchTarget,
} from '../../packages/raft-engine/test/format.fuzz.ts'
import { peerMessageTarget } from '../../packages/raftstore/test/peer-message-record.fuzz.ts'
import {
  preparedRegionTarget,
  regionStateTarget,
  storeIdentTarget,
} from '../../packages/raftstore/test/state-records.fuzz.ts'
import { addressTarget, configFileTarget, quantitiesTarget } from '../../packages/server/test/config.fuzz.ts'
import { markerTarget } from '../../packages/server/test/data-directory.fuzz.ts'
import { lz4Target } from '../../wasm/test/lz4.fuzz.ts'
import { memcomparableTarget } from '../../wasm/test/memcomparable.fuzz.ts'

/** Every decoder of network or file input. Each target is defined with the tests of its decoder's package. */
export const targets: readonly FuzzTarget[] = [
  coprocessorRequestTarget,
  coprocessorRowTarget,
  coprocessorFunctionTarget,
  ...wireTargets,
  lockTarget,
  writeTarget,
  keyTarget,
  scannerTarget,
  memcomparableTarget,
  lz4Target,
  regionStateTarget,
  preparedRegionTarget,
  storeIdentTarget,
  peerMessageTarget,
  metadataFileTarget,
  metadataRecordTarget,
  storeRecordTarget,
  regionRecordTarget,
  etcdEntryTarget,
  serviceSafePointTarget,
  decimalTarget,
  percentTarget,
  configFileTarget,
  markerTarget,
  batchTarget,
  sealedBatchTarget,
  entriesBlockTarget,
  fileHeaderTarget,
  fileNameTarget,
  backupManifestTarget,
  backupJsonChecksumTarget,
  backupFileHeaderTarget,
  backupBlockHeaderTarget,
  backupPairsTarget,
  quantitiesTarget,
  addressTarget,
] as readonly FuzzTarget[]

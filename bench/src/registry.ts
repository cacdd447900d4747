import { apiV2Bench } from './api-v2/api-v2.ts'
import { applicationBench } from './application/application.ts'
import { backupBench } from './backup/backup.ts'
import type { Bench } from './bench.ts'
import { changesBench } from './changes/changes.ts'
import { clientBench } from './client/client.ts'
import { embeddedBench, embeddedEnginesBench } from './embedded/embedded.ts'
import { fileIoBench } from './file-io/file-io.ts'
import { firstMinuteBench } from './first-minute/first-minute.ts'
import { flowControlBench } from './flow-control/flow-control.ts'
import { flowControlStandaloneBench } from './flow-control/standalone.ts'
import { idleRegionsBench } from './idle-regions/idle-regions.ts'
import { accessBench } from './kv/access.ts'
import { coresBench } from './kv/cores.ts'
import { kvBench } from './kv/kv.ts'
import { pausesBench } from './kv/pauses.ts'
import { ycsbBench } from './kv/ycsb.ts'
import { largeDataBench } from './large-data/large-data.ts'
import { leaderBalanceBench } from './leader-balance/leader-balance.ts'
import { leaderReturnBench } from './leader-return/leader-return.ts'
import { memoryBench } from './memory/memory.ts'
import { pessimisticLockBench } from './pessimistic-lock/pessimistic-lock.ts'
import { profilingOverheadBench } from './profiling-overhead/profiling-overhead.ts'
import { asyncIoBench } from './raft/async-io.ts'
import { raftBench } from './raft/raft.ts'
import { raftEngineBench } from './raft-engine/raft-engine.ts'
import { recoveryBench } from './recovery/recovery.ts'
import { requestCostBench } from './request-cost/request-cost.ts'
import { scaleBench } from './scale/scale.ts'
import { slowDiskBench } from './slow-disk/slow-disk.ts'
import { startBench } from './start/start.ts'
import { tenantsBench } from './tenants/tenants.ts'
import { tidbBench } from './tidb/tidb.ts'
import { tsoBench } from './tso/tso.ts'
import { wasmBench } from './wasm.ts'

/** All benchmarks, in the order in which they are listed. Register new benchmarks here. */
export const benches: readonly Bench[] = [
  wasmBench,
  kvBench,
  accessBench,
  tenantsBench,
  ycsbBench,
  coresBench,
  pausesBench,
  scaleBench,
  largeDataBench,
  apiV2Bench,
  tidbBench,
  firstMinuteBench,
  startBench,
  clientBench,
  embeddedBench,
  embeddedEnginesBench,
  applicationBench,
  changesBench,
  backupBench,
  requestCostBench,
  fileIoBench,
  raftEngineBench,
  raftBench,
  asyncIoBench,
  flowControlBench,
  flowControlStandaloneBench,
  slowDiskBench,
  pessimisticLockBench,
  idleRegionsBench,
  tsoBench,
  leaderBalanceBench,
  leaderReturnBench,
  recoveryBench,
  profilingOverheadBench,
  memoryBench,
]

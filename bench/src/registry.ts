import { apiV2Bench } from './api-v2/api-v2.ts'
import type { Bench } from './bench.ts'
import { embeddedBench } from './embedded/embedded.ts'
import { failoverBench } from './failover/failover.ts'
import { falseAlarmsBench } from './failover/false-alarms.ts'
import { featuresBench } from './features/features.ts'
import { flowControlBench } from './flow-control/flow-control.ts'
import { kvBench } from './kv/kv.ts'
import { leaderBalanceBench } from './leader-balance/leader-balance.ts'
import { profilingOverheadBench } from './profiling-overhead/profiling-overhead.ts'
import { raftBench } from './raft/raft.ts'
import { raftEngineBench } from './raft-engine/raft-engine.ts'
import { requestCostBench } from './request-cost/request-cost.ts'
import { scaleBench } from './scale/scale.ts'
import { startBench } from './start/start.ts'
import { tidbBench } from './tidb/tidb.ts'
import { wasmBench } from './wasm.ts'

/** All benchmarks, in the order in which they are listed. Register new benchmarks here. */
export const benches: readonly Bench[] = [
  wasmBench,
  kvBench,
  scaleBench,
  apiV2Bench,
  tidbBench,
  startBench,
  embeddedBench,
  requestCostBench,
  featuresBench,
  raftEngineBench,
  raftBench,
  failoverBench,
  falseAlarmsBench,
  flowControlBench,
  leaderBalanceBench,
  profilingOverheadBench,
]

import type { Checksum } from '@stratakv/core'
import type { Request } from '@stratakv/proto/coprocessor'
import { unsupported } from '../errors.ts'
import type { EvaluationDeps } from '../expression/evaluation.ts'
import { analyzeTask } from './analyze.ts'
import { checksumTask } from './checksum.ts'
import { DagTask } from './dag.ts'
import type { Task } from './scan-loop.ts'

/** The values of `Request.tp`, from TiDB's `kv/kv.go`. */
export const requestType = { dag: 103, analyze: 104, checksum: 105 } as const

/** Decodes a request. @throws CoprocessorError, ProtoDecodeError */
export function parseTask(request: Request, deps: EvaluationDeps & { readonly checksum: Checksum }): Task {
  const newerFields = {
    tasks: request.tasks.length,
    table_shard_infos: request.tableShardInfos.length,
    versioned_ranges: request.versionedRanges.length,
    max_keys_read: request.maxKeysRead,
    paging_size_bytes: request.pagingSizeBytes,
  }
  for (const [name, value] of Object.entries(newerFields))
    if (value !== 0) throw unsupported(`the field ${name}, which is newer than TiDB 6.1`)
  if (request.tp === requestType.dag) return new DagTask(deps, request)
  if (request.pagingSize !== 0) throw unsupported(`paging in requests of type ${request.tp}`)
  if (request.tp === requestType.analyze) return analyzeTask(request, deps.random)
  if (request.tp === requestType.checksum) return checksumTask(request, deps.checksum)
  throw unsupported(`requests of type ${request.tp}`)
}

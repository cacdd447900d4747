import type { Logger } from '@stratakv/core'
import type { RaftEngineListener } from '@stratakv/raft-engine'

/** Logs what recovery drops from a Raft log. */
export function logTruncations(logger: Logger): RaftEngineListener {
  return {
    onTruncated({ kind, backupPath = 'none', ...position }) {
      const fields = { ...position, backupPath }
      if (kind === 'corruption')
        logger.error(
          'dropped synced data from the Raft log; if other replicas exist, replace this node, because it has lost votes or acknowledged entries',
          fields,
        )
      else if (kind === 'torn-tail') logger.info('truncated an incomplete write at the end of the Raft log', fields)
    },
  }
}

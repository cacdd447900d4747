// One node of the test's cluster. It sends a message once it serves, and responds to each message with its Raft state.
import { RaftApplyState } from '@stratakv/proto/raft-serverpb'
import { applyStateKey, dataMinKey } from '@stratakv/raftstore'
import { StorageNode } from '@stratakv/server'
import { sqliteNode } from '@stratakv-examples/sqlite-cluster'

const { member, crashInSnapshot } = JSON.parse(process.argv[2])
const options = sqliteNode(member)
process.once('disconnect', () => process.exit(1))

/** Kills the process once the first batch of a snapshot's data is on disk. */
function withCrash(engine) {
  const write = engine.write.bind(engine)
  engine.write = async (batch, writeOptions) => {
    // A batch from the Raft log also updates the apply state, so only a snapshot writes nothing but data.
    if (batch.length === 0 || batch.some(({ key }) => key[0] !== dataMinKey[0])) return write(batch, writeOptions)
    await write(batch, { sync: true })
    process.kill(process.pid, 'SIGKILL')
  }
  return engine
}

const node = await StorageNode.open({
  ...options,
  defaultApiVersion: 1,
  config: {
    ...options.config,
    // These shorten elections, and truncate the Raft log early so that a node that was down needs a snapshot.
    'raftstore.raft-base-tick-interval': 100,
    'raftstore.raft-store-max-leader-lease': 800,
    'raftstore.raft-log-gc-tick-interval': 100,
    'raftstore.raft-log-gc-threshold': 5,
    'raftstore.raft-log-gc-count-limit': 20,
    'raftstore.pd-heartbeat-tick-interval': 1000,
    'raftstore.pd-store-heartbeat-tick-interval': 1000,
  },
  parts: crashInSnapshot ? { engine: (context) => options.parts.engine(context).then(withCrash) } : options.parts,
})
await node.serve()

process.on('message', async () => {
  const { storeId, regions, leaderRegions, engine } = node.store
  const record = regions[0] && (await engine.get('raft', applyStateKey(regions[0].id)))
  const state = record && RaftApplyState.decode(record)
  process.send({
    storeId,
    isLeader: leaderRegions.length > 0,
    appliedIndex: state?.appliedIndex ?? 0,
    truncatedIndex: state?.truncatedState.index ?? 0,
  })
})
process.send('serving')

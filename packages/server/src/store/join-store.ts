import { sleep } from '@stratakv/core'
import { checkStoreIsStopped, isStoreRunning } from '@stratakv/grpc/transport'
import {
  decodeStoreIdent,
  joinCluster,
  type StoreDescription,
  storeGenerationKey,
  storeIdentKey,
} from '@stratakv/raftstore'
import { RangeDeletionLog, StoreGeneration } from '@stratakv/storage'
import { pdWorkerOptions } from '../config/raft-options.ts'
import { checkStoreAddresses } from '../config/remote-cluster.ts'
import type { NodeContext } from '../contracts/module.ts'
import { StartCount } from '../data-directory/start-count.ts'
import { createPart } from '../parts/parts.ts'
import type { NodeRuntime } from '../runtime/runtime.ts'
import { productVersion } from '../runtime/version.ts'
import { apiVersionFromConfig } from './api-version.ts'
import {
  checkClusterAllowsSwitch,
  claimClusterApiVersion,
  existingApiVersion,
  publishClusterApiVersion,
} from './cluster-api-version.ts'
import type { StoreDeps } from './store-deps.ts'

export type JoinedStore = Awaited<ReturnType<typeof joinStore>>

/** Determines the store's API version, and registers the store with PD. */
export async function joinStore(
  { parts, context, rpc, stack, startupSignal, options, modules }: NodeRuntime,
  { engine, raftLog, placementDriver, records, directory, embedded }: StoreDeps,
) {
  const config = context.config.current
  const workerOptions = pdWorkerOptions(config)
  const versionDeps = { engine, placementDriver, records }
  const current = async () => (await existingApiVersion(versionDeps)) ?? `V${options.defaultApiVersion ?? 2}`
  const apiVersion = await createPart(parts, 'apiVersion', context, () => apiVersionFromConfig(config, current))

  const isPdShared = config['pd.endpoints'].length + config['embedded-pd.join'].length > 0
  const isServer = isPdShared || embedded === undefined
  const ident = isServer ? await engine.get('default', storeIdentKey) : undefined
  const known = ident && decodeStoreIdent(storeIdentKey, ident)
  const stores =
    isServer && (await placementDriver.isBootstrapped())
      ? await placementDriver.stores({ includeTombstones: false })
      : []
  const others = stores.filter(({ id }) => id !== known?.storeId)

  // The other stores of a known one may all have moved with it, so they count only while they run at their addresses.
  const isPresent = async (address: string) => {
    const storeId = others.find((store) => store.address === address)!.id
    return known === undefined || isStoreRunning(rpc, { clusterId: known.clusterId, storeId, address })
  }
  const peers = { addresses: others.map(({ address }) => address), isPresent }
  // A custom network has addresses of its own.
  const hidesStatus = isServer && parts.rpc === undefined && (await checkStoreAddresses(config, peers, context.logger))
  const advertisable = (statusAddress: string) => (hidesStatus ? '' : statusAddress)
  const description: StoreDescription = {
    address: config['server.advertise-addr'] || config['server.addr'],
    peerAddress: '',
    statusAddress: advertisable(config['server.advertise-status-addr'] || config['server.status-addr']),
    version: config['server.advertise-version'],
    // Must not be empty: see `hasLegacyStores`.
    gitHash: `stratakv-${productVersion}`,
    state: 'up',
    labels: Object.entries(config['server.labels']).map(([key, value]) => ({ key, value })),
    startTimestamp: Math.floor(context.clock.unixMs() / 1000),
    deployPath: '',
  }

  const startsOf = (id: number) => directory && new StartCount(context.fileSystem, directory.path, 'store', id)
  if (known !== undefined && isPdShared) {
    await checkStoreIsStopped({ rpc, placementDriver }, { ...known, ...description })
    // The only store of a cluster contradicts no replica, so it may be restored from a copy. PD refuses a removed one.
    const isOneOfSeveral = stores.length > 1 && stores.some(({ id }) => id === known.storeId)
    if (records && isOneOfSeveral) await startsOf(known.storeId)?.check(records)
  }
  await checkClusterAllowsSwitch(versionDeps, apiVersion.name)
  if (records) await claimClusterApiVersion(engine, records, apiVersion.name)

  let rangeDeletionLog = undefined as RangeDeletionLog | undefined
  const register = () =>
    joinCluster(engine, placementDriver, description, apiVersion.name, raftLog, async (store) => {
      const starting = { ...store, startTimestamp: description.startTimestamp }
      if (records && modules.hasExtensions)
        rangeDeletionLog = await RangeDeletionLog.open({ ...context, records, placementDriver }, starting)
    })
  stack.defer(() => rangeDeletionLog?.close())
  const { clusterId, storeId } = await (isPdShared ? waitForAddress(register, context, startupSignal) : register())

  if (records) await publishClusterApiVersion(records, apiVersion.name)
  const generationDeps = { engine, placementDriver, logger: context.logger, key: storeGenerationKey, storeId }
  const generation = records && (await StoreGeneration.open({ ...generationDeps, records }))
  // TiKV's clients and tools read these from `/config`.
  context.config.resolve({
    'storage.api-version': apiVersion.hasKeyspaces ? 2 : 1,
    'storage.enable-ttl': apiVersion.hasTtl,
  })

  return {
    identity: { clusterId, storeId },
    description,
    advertisable,
    // Only version 0.2.0 and earlier register without a Git hash.
    hasLegacyStores: others.some(({ gitHash }) => gitHash === ''),
    startCount: isPdShared ? startsOf(storeId) : undefined,
    apiVersion,
    workerOptions,
    rangeDeletionLog,
    generation,
  }
}

/**
 * Retries while another store has this store's address. The node must not exit meanwhile: its PD member may be needed
 * for the quorum with which the operator removes the other store.
 */
async function waitForAddress<T>(register: () => Promise<T>, { clock, logger }: NodeContext, signal: AbortSignal) {
  for (let attempt = 0; ; attempt++) {
    try {
      return await register()
    } catch (error) {
      // PD's protocol has no error type for this.
      if (!String(error).includes('duplicated store address')) throw error
      if (attempt % 30 === 0) logger.error('waiting until the store address is free', { error: String(error) })
    }
    await sleep(clock, 1000)
    signal.throwIfAborted()
  }
}

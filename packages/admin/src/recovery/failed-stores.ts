import { PdHttpClient, PdHttpStatusError } from '@stratakv/client/pd-http'
import type { ChannelSecurityOptions } from '@stratakv/core'
import { type StoreId, sleep, systemClock } from '@stratakv/core'
import { checkArgument, is } from '@stratakv/core/internal'
import { AdminError } from '../admin-error.ts'

/** What {@link removeFailedStores} is about to do. Each item is a sentence. */
export interface FailedStoresPlan {
  readonly changes: readonly string[]
  readonly losses: readonly string[]
}

/** Options of {@link removeFailedStores}. */
export interface RemoveFailedStoresOptions {
  /** `host:port` or URL of one or more PD members. */
  readonly endpoints: readonly string[]
  readonly security?: ChannelSecurityOptions | undefined
  /** How long PD may take for the dry run, and again for the recovery. Default: 600. */
  readonly timeoutSeconds?: number | undefined
  /** Called with the result of a dry run. The recovery starts only if it returns true. */
  readonly confirm: (plan: FailedStoresPlan) => boolean | Promise<boolean>
  /** Called with a line for each stage, and when the set of stores that PD is waiting for has not changed for a while. */
  readonly onProgress?: ((line: string) => void) | undefined
}

/** An entry of `GET /admin/unsafe/remove-failed-stores/show`. */
interface StageOutput {
  readonly info: string
  readonly actions?: Readonly<Record<string, readonly string[]>>
  readonly details?: readonly string[]
}

const path = '/admin/unsafe/remove-failed-stores'
const pollIntervalMs = 250
/** Longer than the default interval of store heartbeats. */
const slowPollCount = 15_000 / pollIntervalMs
const optionsCheck = is.object<RemoveFailedStoresOptions>({
  endpoints: is.arrayOf(is.string),
  security: is.optional(is.anyObject),
  timeoutSeconds: is.optional(is.integer(1)),
  confirm: is.function,
  onProgress: is.optional(is.function),
})

/**
 * Runs PD's online unsafe recovery: removes stores for good, and lets every region that has lost its quorum continue
 * from a surviving replica. **Acknowledged writes can be lost.** PD keeps going if the caller exits; a second call with
 * the same stores then waits for that recovery. Resolves to false if `confirm` declined.
 * @throws InvalidArgumentError, ADMIN_RECOVERY_FAILED, PdHttpUnreachableError, PdHttpStatusError
 */
export async function removeFailedStores(
  storeIds: readonly StoreId[],
  options: RemoveFailedStoresOptions,
): Promise<boolean> {
  checkArgument('storeIds', storeIds, is.arrayOf(is.integer(1)))
  checkArgument('options', options, optionsCheck)
  const { endpoints, security, timeoutSeconds: timeout = 600, confirm, onProgress = () => {} } = options
  const pd = new PdHttpClient({ endpoints, security })
  const stores = [...new Set(storeIds)].sort((left, right) => left - right)
  const show = () => pd.get<readonly StageOutput[]>(`${path}/show`)
  const isOwn = ([first]: readonly StageOutput[]) => first!.info.endsWith(`failed stores ${stores.join(', ')}`)
  const isPending = ({ info }: StageOutput) => info.startsWith('Collecting')

  async function follow(successText: string, onStage: (stage: StageOutput) => void): Promise<StageOutput> {
    for (let shownCount = 1, idlePolls = 0; ; await sleep(systemClock(), pollIntervalMs)) {
      const output = await show()
      const last = output.at(-1)!
      if (!isOwn(output))
        throw new AdminError(
          'ADMIN_RECOVERY_FAILED',
          'the recovery was interrupted, by a PD leader change or by another request: run it again',
        )
      if (++idlePolls % slowPollCount === 0 && isPending(last)) for (const line of last.details ?? []) onProgress(line)
      for (; shownCount < output.length - 1; idlePolls = 0) onStage(output[shownCount++]!)
      if (isPending(last)) continue
      if (last.info.startsWith(successText)) return last
      // A real run replaces a dry run.
      if (last.info.startsWith('Unsafe recovery finished'))
        throw new AdminError(
          'ADMIN_RECOVERY_FAILED',
          'another request has recovered from the loss of these stores meanwhile',
        )
      throw new AdminError('ADMIN_RECOVERY_FAILED', [last.info, ...(last.details ?? [])].join('. '))
    }
  }

  const running = await show()
  // The second entry appears when the stores have been removed, so the recovery has already been confirmed.
  const isResumed = isOwn(running) && running.length > 2 && isPending(running.at(-1)!)
  if (!isResumed) {
    await pd.change('POST', `${path}/dry-run`, { stores, timeout }).catch(explainRejection)
    const { actions } = await follow('Dry run finished', () => {})
    if (!(await confirm({ changes: actions!.changes!, losses: actions!.losses! }))) return false
    await pd.change('POST', path, { stores, timeout }).catch(explainRejection)
  } else if (
    !(await confirm({ changes: ['PD is already running this recovery.'], losses: running[1]!.actions?.losses ?? [] }))
  )
    return false
  const { details = [] } = await follow('Unsafe recovery finished', ({ info }) => onProgress(info))
  for (const line of details) onProgress(line)
  return true
}

function explainRejection(cause: unknown): never {
  if (!(cause instanceof PdHttpStatusError) || cause.status !== 404) throw cause
  throw new AdminError('ADMIN_RECOVERY_FAILED', 'this PD has no dry run: use `pd-ctl unsafe remove-failed-stores`', {
    cause,
  })
}

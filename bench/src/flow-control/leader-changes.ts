import { sleep, systemClock } from '@stratakv/core'

const pollIntervalMs = 500

interface RegionsJson {
  readonly regions: readonly { readonly id: number; readonly leader: { readonly store_id?: number } }[]
}

/**
 * Counts leader changes as seen by PD, until the given promise settles. Leader balancing must be off, so that each
 * change is an election. `onPoll` runs twice a second.
 */
export async function countLeaderChanges(
  pdAddress: string,
  until: Promise<unknown>,
  onPoll?: () => Promise<void>,
): Promise<number> {
  const clock = systemClock()
  let isDone = false
  const markDone = () => {
    isDone = true
  }
  until.then(markDone, markDone)
  const leaders = new Map<number, number>()
  let changeCount = 0
  while (!isDone) {
    const response = await fetch(`http://${pdAddress}/pd/api/v1/regions`)
    const { regions } = (await response.json()) as RegionsJson
    for (const { id, leader } of regions) {
      if (leader.store_id === undefined) continue
      if ((leaders.get(id) ?? leader.store_id) !== leader.store_id) changeCount++
      leaders.set(id, leader.store_id)
    }
    await onPoll?.()
    await sleep(clock, pollIntervalMs)
  }
  return changeCount
}

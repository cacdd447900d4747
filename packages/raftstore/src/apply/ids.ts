/** True when all ids are distinct positive integers. Raft and the log engine reserve 0. */
export function areDistinctIds(ids: readonly number[]): boolean {
  return ids.every((id) => Number.isSafeInteger(id) && id > 0) && new Set(ids).size === ids.length
}

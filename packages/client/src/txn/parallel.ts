/**
 * Runs `work` for each item, at most `maxInFlight` at a time. After a failure nothing new is started. Settles when all
 * running work has finished.
 * @throws the first failure
 */
export async function inParallel<T>(
  items: readonly T[],
  maxInFlight: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  if (items.length === 1) return work(items[0]!)
  const failures: unknown[] = []
  let next = 0
  const worker = async () => {
    while (next < items.length && failures.length === 0) {
      const item = items[next++]!
      try {
        await work(item)
      } catch (error) {
        failures.push(error)
      }
    }
  }
  await Promise.all(Array.from({ length: Math.min(maxInFlight, items.length) }, worker))
  if (failures.length > 0) throw failures[0]
}

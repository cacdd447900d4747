/** A resource, or a function that releases one. `undefined` stands for a resource that was never acquired. */
type Releasable = { close(): unknown } | { release(): unknown } | (() => unknown) | undefined

/**
 * Releases each resource in turn, even if an earlier one fails.
 *
 * @throws the first error, after the last resource has been released
 */
export async function releaseAll(resources: Iterable<Releasable>): Promise<void> {
  const errors: unknown[] = []
  for (const resource of resources) {
    if (resource === undefined) continue
    try {
      await (typeof resource === 'function' ? resource() : 'close' in resource ? resource.close() : resource.release())
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}

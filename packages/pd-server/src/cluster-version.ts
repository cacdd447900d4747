import SemVer from 'semver/classes/semver.js'

/** The PD release whose API is implemented. */
export const defaultVersion = '6.1.0'

/**
 * Normalizes a version to `major.minor.patch[-prerelease]`, or returns `undefined` if it is invalid. As in PD, a leading
 * `v` and leading zeros are allowed, and an empty string means 1.0.0.
 */
export function parseVersion(text: string): string | undefined {
  if (text === '') return '1.0.0'
  // Loose mode, which is needed for leading zeros, would also accept white space and `6.1.0alpha`.
  if (!/^v?\d+\.\d+\.\d+([-+]\S+)?$/.test(text)) return undefined
  try {
    return new SemVer(text, { loose: true }).version
  } catch {
    return undefined
  }
}

/** Compares two normalized versions. The result is negative, zero or positive. */
export function compareVersions(left: string, right: string): number {
  return new SemVer(left).compare(right)
}

/** Returns `major.minor`. */
export function releaseSeries(version: string): string {
  const { major, minor } = new SemVer(version)
  return `${major}.${minor}`
}

/** True if a store of `version` may join the cluster. An older store must share the cluster's `major.minor`. */
export function isCompatibleVersion(cluster: string, version: string): boolean {
  return compareVersions(cluster, version) <= 0 || releaseSeries(cluster) === releaseSeries(version)
}

/** The top-level resources of PD's HTTP API. A test compares them with PD's routes. */
const v1Resources = `admin checker cluster config gc health hotspot keyvisual labels leader members min-resolved-ts
  operators ping region regions replication_mode scheduler-config schedulers stats status store stores trend
  version`.split(/\s+/)
const reserved = ['health', 'ping', 'api/v2/keyspaces', ...v1Resources.map((name) => `api/v1/${name}`)]

/** True if a route with this path would take precedence over PD at or below one of PD's resources. */
export function shadowsPdApi(path: string): boolean {
  if (!path.startsWith('/pd/')) return false
  const given = path.split('/').slice(2)
  const matches = (name: string, at: number) =>
    given[at] === name || given[at]?.startsWith(':') || given.slice(0, at + 1).includes('*')
  return reserved.some((prefix) => prefix.split('/').every(matches))
}

import { type Config, ConfigValueError } from '@stratakv/server'
import { type ConfigKeyName, parseAddress } from '@stratakv/server/internal'
import { flagValueError } from './flag-value.ts'

/** The settings of `pd-server` that are both flags and top-level keys of its file (pd v6.1.0, server/config/config.go). */
export const pdServerSettings = [
  'name',
  'data-dir',
  'client-urls',
  'advertise-client-urls',
  'peer-urls',
  'advertise-peer-urls',
  'initial-cluster',
  'join',
] as const

type Setting = (typeof pdServerSettings)[number]

const defaultPeerAddress = '127.0.0.1:2380'

/**
 * Replaces `pd-server`'s settings in `values` by the equivalent configuration keys.
 *
 * `initial-cluster` lists peer URLs, from which a member's client URL cannot be derived. A member therefore listens at
 * its peer URL too, where the others ask for its client URL. All later traffic uses the client URLs.
 *
 * @returns a function that checks the schemes of the URLs against the TLS settings of the complete configuration
 * @throws STRATAKV_FLAG_VALUE, ConfigValueError
 */
export function translatePdServerSettings(values: Map<string, unknown>): (config: Config) => void {
  const take = (name: string): string | undefined => {
    const value = values.get(name) ?? ''
    if (typeof value !== 'string') throw new ConfigValueError(name, value, 'a string')
    values.delete(name)
    return value || undefined
  }
  const set = (key: ConfigKeyName, value: unknown) => value === undefined || values.set(key, value)
  const urls: (readonly [Setting, string])[] = []
  const toAddress = (name: Setting, url: string): string => {
    const address = /^https?:\/\/([^/,]+)\/?$/.exec(url)?.[1]
    if (address === undefined || parseAddress(address) === undefined)
      throw flagValueError(`--${name}`, url, 'one URL such as http://10.0.0.1:2379; 0.0.0.0 is every interface')
    urls.push([name, url])
    return address
  }
  const takeAddress = (name: Setting) => {
    const url = take(name)
    return url && toAddress(name, url)
  }

  if (values.get('force-new-cluster') === true)
    throw flagValueError('--force-new-cluster', 'true', 'no such flag: rebuild PD with `stratakv recover pd`')
  if (values.get('force-new-cluster') === false) values.delete('force-new-cluster')
  const name = take('name')
  set('embedded-pd.name', name)
  set('storage.data-dir', take('data-dir'))
  set('security.ca-path', take('security.cacert-path'))
  const [client, advertisedClient] = [takeAddress('client-urls'), takeAddress('advertise-client-urls')]
  const [peer, advertisedPeer] = [takeAddress('peer-urls'), takeAddress('advertise-peer-urls')]
  const [initialCluster, join] = [take('initial-cluster'), take('join')]
  set('embedded-pd.addr', client)
  set('embedded-pd.advertise-addr', advertisedClient)
  const ownPeer = (advertisedPeer ?? peer ?? initialCluster) && (advertisedPeer ?? peer ?? defaultPeerAddress)
  if (ownPeer !== undefined) {
    set('embedded-pd.peer-addr', peer ?? defaultPeerAddress)
    set('embedded-pd.advertise-peer-addr', ownPeer)
  }

  if (initialCluster !== undefined) {
    if (join !== undefined) throw flagValueError('--join', join, 'no such flag together with --initial-cluster')
    const members = initialCluster.split(',').map((entry) => /^([^=]+)=(.*)$/.exec(entry.trim())?.slice(1) ?? [])
    const names = members.map(([each]) => each)
    if (names.includes(undefined) || new Set(names).size < names.length)
      throw flagValueError('--initial-cluster', initialCluster, 'NAME=PEER_URL for each member, once')
    const addresses = members.map(([, url]) => toAddress('initial-cluster', url!))
    const ownName = names[addresses.indexOf(ownPeer!)]
    if (ownName === undefined || ownName !== (name ?? ownName)) {
      const expected = `an entry for this member, with the name ${name ?? 'of your choice'} and the peer address ${ownPeer}`
      throw flagValueError('--initial-cluster', initialCluster, expected)
    }
    set('embedded-pd.name', ownName)
    set('embedded-pd.join', addresses)
  } else if (join !== undefined) {
    // `pd-server --join` lists only existing members, whereas the join list includes this one.
    const ownClient = advertisedClient ?? (ownPeer && client)
    const list = join.replace(/,$/, '').split(',')
    const isListed = list.some((entry) => [ownClient, ownPeer].includes(entry.replace(/^https?:\/\/|\/$/g, '')))
    set('embedded-pd.join', ownClient === undefined || isListed ? list : [...list, ownClient])
  } else if (ownPeer !== undefined && !values.has('embedded-pd.join')) set('embedded-pd.join', [ownPeer])

  return (config) => {
    const scheme = config['security.cert-path'] === '' ? 'http://' : 'https://'
    const reason = scheme === 'http://' ? 'TLS is off; set --cacert, --cert and --key to enable it' : 'TLS is on'
    for (const [setting, url] of urls)
      if (!url.startsWith(scheme)) throw flagValueError(`--${setting}`, url, `${scheme}, because ${reason}`)
  }
}

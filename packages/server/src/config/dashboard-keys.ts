import { ConfigValueError } from './errors.ts'
import { type ConfigKey, duration, flag, hostNames, oneOf } from './key-kinds.ts'

/** A shorter token could be guessed. */
const minTokenLength = 16

const token: ConfigKey<string> = {
  default: '',
  doc: 'A token of your own that opens the pages of this node, in addition to the token that the cluster makes for itself. At least 16 letters, digits and the characters - and _. "" = none. It is not shown by /config.',
  isSecret: true,
  parse(key, value) {
    if (value === '') return value
    // The error must not repeat a secret.
    if (typeof value !== 'string' || !/^[\w-]+$/.test(value) || value.length < minTokenLength) {
      throw new ConfigValueError(key, '...', `at least ${minTokenLength} letters, digits and the characters - and _`)
    }
    return value
  },
  show: (value) => value,
}

/** Keys of the pages, and of the HTTP paths that show keys or change something. TiKV has none of them. */
export const dashboardKeys = {
  'dashboard.access': oneOf(
    'auto',
    ['auto', 'token', 'open'],
    'Who may see the pages at /dashboard/ and use the HTTP paths that show keys or change something. "auto": everybody if only this machine can reach the port, otherwise those who have the token or a client certificate. "token": the same on this machine, for example behind a proxy. "open": everybody who reaches the port, as in TiKV.',
  ),
  'dashboard.token': token,
  'dashboard.data-changes': flag(
    false,
    'Lets operators put and delete keys on the page Data. Otherwise the page only shows them.',
  ),
  'dashboard.slow-command-threshold': duration(
    '200ms',
    '0s',
    'Commands that take at least this long are listed as slow, with the place where a write has waited. The last 500 are kept.',
  ),
  'dashboard.loop-stall-threshold': duration(
    '100ms',
    '10ms',
    'Times in which the node did one thing only, and answered nobody, are listed when they are at least this long. The last 500 are kept.',
  ),
  'dashboard.host-names': hostNames(
    'Further names under which this node is called over HTTP, such as ["tikv.example.com"]. Requests without a token or certificate are refused under other names, because a web page can bind its own name to the address of a node.',
  ),
} as const

import * as v from 'valibot'
import { duration, hostNames, oneOf, online, schema } from './key-types.ts'

/** Minimum length of `dashboard.token`, so that it cannot be guessed. */
const minTokenLength = 16

const tokenKey = schema<string>(
  v.union([v.literal(''), v.pipe(v.string(), v.regex(/^[\w-]+$/), v.minLength(minTokenLength))]),
  {
    default: '',
    doc: 'An additional dashboard token that this node accepts, besides the generated cluster token. At least 16 characters: letters, digits, - and _. "" = none. It is redacted in /config.',
    isSecret: true,
    expected: `at least ${minTokenLength} letters, digits and the characters - and _`,
  },
)

/** Config keys for HTTP access control and the slow log. TiKV has none of them. */
export const dashboardKeys = {
  'dashboard.access': oneOf(
    'auto',
    ['auto', 'token', 'open'],
    'Who may access /dashboard/ and the HTTP endpoints that expose keys or modify state. "auto": anyone if the port is reachable only from this machine; otherwise a token or client certificate is required. "token": authentication is required even on this machine, for example behind a proxy. "open": no authentication, as in TiKV.',
  ),
  'dashboard.token': tokenKey,
  'dashboard.slow-command-threshold': online(
    duration(
      '200ms',
      '0s',
      'Commands that take at least this long are recorded in the slow log, including, for a write, the stage in which it waited. The last 500 are kept.',
    ),
  ),
  'dashboard.host-names': hostNames(
    'Additional host names of this node for HTTP requests, such as ["tikv.example.com"]. A request for any other host name is rejected unless it has a token or certificate, to prevent DNS rebinding attacks.',
  ),
} as const

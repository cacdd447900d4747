import type { IncomingHttpHeaders } from 'node:http'
import type { HttpAccess } from '@stratakv/core'

/** The fields of a request that authorization depends on. */
export interface HttpAuthRequest {
  readonly method: string
  /** The access level of the route that the request matches. */
  readonly access: HttpAccess
  readonly headers: IncomingHttpHeaders
  readonly credential: Credential
}

/**
 * The credential that the caller presented:
 *
 * - `token`: the cluster token, or a session cookie issued for it.
 * - `certificate`: a client certificate with an allowed common name.
 * - `other-certificate`: a CA-signed client certificate whose common name is not in `security.cert-allowed-cn`.
 */
export type Credential = 'nothing' | 'token' | 'certificate' | 'other-certificate'

/** The access policy of an HTTP port. */
export interface PortAccessPolicy {
  /** True if callers need no credential, usually because the port listens on loopback only. */
  readonly allowsAnonymous: boolean
  /**
   * Which client certificates the port accepts: any CA-signed one (`signed`), or only those with an allowed common name
   * (`selected`). `none` means TLS without client certificates; `undefined` means no TLS.
   */
  readonly certificates: 'none' | 'signed' | 'selected' | undefined
  /**
   * Host names of this node, without ports. Names that cannot be registered in public DNS, such as `localhost`, are
   * always accepted and need not be listed.
   */
  readonly hostNames: ReadonlySet<string>
}

export interface HttpRejection {
  /** 401 if a token or certificate would grant access, otherwise 403. */
  readonly status: 401 | 403
  /** Explains the rejection and how to fix it. */
  readonly reason: string
}

/**
 * Authorizes a request. Besides unauthenticated clients, it rejects cross-site browser requests: any web page can make
 * the browser send requests to 127.0.0.1, and with DNS rebinding it can read the responses too. Browsers state a
 * request's origin in headers that a page cannot forge. Tools such as curl and pd-ctl omit these headers and are not
 * affected.
 *
 * @returns `undefined` if the request may be served
 */
export function checkHttpAccess(authRequest: HttpAuthRequest, policy: PortAccessPolicy): HttpRejection | undefined {
  const { method, access, credential } = authRequest
  if (access === 'scrapers' && policy.certificates === 'selected' && credential === 'nothing')
    return unauthenticatedRejection
  if (access === 'scrapers' || (access === 'anyone' && !isMutation(method))) return checkPublicHost(authRequest, policy)
  const crossSite = crossSiteReason(authRequest)
  if (crossSite !== undefined) return { status: 403, reason: crossSite }
  if (access === 'anyone') return checkPublicHost(authRequest, policy)
  if (credential === 'token' || credential === 'certificate') return undefined
  if (credential === 'other-certificate') {
    return { status: 403, reason: 'certificate role error: the common name is not among security.cert-allowed-cn' }
  }
  const isAnonymousMutation = policy.certificates === 'none' && isMutation(method)
  if (access === 'admin' ? !policy.allowsAnonymous : isAnonymousMutation) return unauthenticatedRejection
  return checkHost(authRequest, policy)
}

/** The user agents of metrics scrapers and health probes, which are often configured with another name of the node. */
const monitorPattern =
  /^(prometheus|kube-probe|vmagent|vm_promscrape|grafanaagent|alloy|otelcol|telegraf|datadog|blackbox|consul|envoy\/hc|elb-healthchecker|googlehc)/i

/** For the routes that need no credential. With TLS, a browser rejects the node's certificate for a foreign name. */
function checkPublicHost(authRequest: HttpAuthRequest, policy: PortAccessPolicy): HttpRejection | undefined {
  const { headers, credential } = authRequest
  // A page can set the user agent, but a browser always sends these two headers.
  const isMonitor =
    headers.host === undefined ||
    (headers['accept-language'] === undefined && monitorPattern.test(headers['user-agent'] ?? ''))
  return policy.certificates !== undefined || credential === 'token' || isMonitor
    ? undefined
    : checkHost(authRequest, policy)
}

function checkHost({ headers: { host = '' } }: HttpAuthRequest, policy: PortAccessPolicy): HttpRejection | undefined {
  if (isTrustedHost(host, policy.hostNames)) return undefined
  return {
    status: 403,
    reason: `${host || 'an empty host'} is not a known host name of this node: use its IP address, or add the name to dashboard.host-names`,
  }
}

function isMutation(method: string): boolean {
  return method !== 'GET' && method !== 'HEAD' && method !== 'OPTIONS'
}

const unauthenticatedRejection: HttpRejection = {
  status: 401,
  reason:
    'authentication required: use the cluster token, or a client certificate that security.ca-path and security.cert-allowed-cn accept. ' +
    '`stratakv dashboard token` prints the token: open /dashboard/ in a browser, or send the header "Authorization: Bearer TOKEN". ' +
    'dashboard.access = "open" disables authentication on this port',
}

/**
 * Content types that a web page can send cross-site without a CORS preflight (Fetch standard, CORS-safelisted request
 * headers).
 */
const formContentTypePattern = /^(application\/x-www-form-urlencoded|multipart\/form-data|text\/plain)\b/i

/** Returns the rejection reason if the request is, or may be, a cross-site request. */
function crossSiteReason({ method, access, headers }: HttpAuthRequest): string | undefined {
  const { host = '', origin } = headers
  const site = headers['sec-fetch-site']
  // Following a link from another site is allowed: the response opens as a top-level document, which the linking site
  // cannot read.
  const isNavigation = !isMutation(method) && headers['sec-fetch-dest'] === 'document'
  if (site !== undefined && site !== 'same-origin' && site !== 'none' && !isNavigation)
    return 'cross-site requests are not allowed'
  // Behind a proxy, the Host header can differ from the browser's host, so `sec-fetch-site` takes precedence.
  const isSameOrigin = site === 'same-origin'
  // Sandboxed and file: pages send the origin `null`, which is not a URL, so they are rejected.
  if (origin !== undefined && !isSameOrigin && (!URL.canParse(origin) || new URL(origin).host !== host.toLowerCase())) {
    return `cross-origin requests from ${origin} are not allowed`
  }
  const isBrowser = origin !== undefined || site !== undefined
  const isSignIn = access === 'anyone'
  if (isMutation(method) && isBrowser && !isSignIn && formContentTypePattern.test(headers['content-type'] ?? ''))
    return 'form submissions are not allowed: send content-type: application/json'
  return undefined
}

/**
 * Matches host names that cannot be registered in public DNS, so no public web page can be served from them: RFC 6761,
 * RFC 6762 and Kubernetes names.
 */
const privateHostPattern = /^[^.]+$|\.(localhost|local|internal|svc)$/

/**
 * Validates the Host header to prevent DNS rebinding attacks. IP addresses are always trusted, because the attack needs
 * a host name.
 */
function isTrustedHost(host: string, hostNames: ReadonlySet<string>): boolean {
  if (!URL.canParse(`http://${host}`)) return false
  const { hostname } = new URL(`http://${host}`)
  const isIpAddress = /^(\d+\.){3}\d+$/.test(hostname) || hostname.startsWith('[')
  return isIpAddress || privateHostPattern.test(hostname) || hostNames.has(hostname)
}

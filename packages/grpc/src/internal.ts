// TLS and the access control of HTTP ports, for `@stratakv/server` and the client. It is not a public API and may change in any version.

export { userAgent } from './channel-call.ts'
export { tlsConnectOptions } from './channel-security.ts'
export { ClusterToken, readToken, rotateToken } from './http-auth/cluster-token.ts'
export { constantTimeEqual } from './http-auth/constant-time.ts'
export type { PortAccessPolicy } from './http-auth/http-authorization.ts'
export { HttpAuthorizer } from './http-auth/http-authorizer.ts'
export { sessionCookie } from './http-auth/session-cookie.ts'

// Access control of HTTP ports, for `@stratakv/server`. It is not a public API and may change in any version.
export { ClusterToken, readToken, rotateToken } from './http-auth/cluster-token.ts'
export { constantTimeEqual } from './http-auth/constant-time.ts'
export type { PortAccessPolicy } from './http-auth/http-authorization.ts'
export { HttpAuthorizer } from './http-auth/http-authorizer.ts'
export { sessionCookie } from './http-auth/session-cookie.ts'

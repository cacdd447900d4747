// For the `stratakv` command. This is not a public API.

export { explain } from './explain.ts'
export { probeService } from './gate.ts'
export { formatGrant, formatGrants, type Grant, isKeyspaceRole, parseGrants, roles } from './grants.ts'
export { readPolicy } from './policy.ts'

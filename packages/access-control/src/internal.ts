// For the `stratakv` command. This is not a public API.

export { explain } from './explain.ts'
export { probeService } from './gate.ts'
export { formatGrant, isKeyspaceRole, roles } from './grants.ts'
export { readPolicy } from './policy.ts'

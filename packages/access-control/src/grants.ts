import type { Grant, Role } from '@stratakv/cluster-records'

export const roles = ['member', 'admin', 'tidb', 'backup', 'write', 'read'] as const

export function isKeyspaceRole(role: Role): boolean {
  return role === 'read' || role === 'write'
}

/** Describes a grant to a person. */
export function formatGrant({ role, keyspace }: Grant): string {
  return keyspace === undefined ? role : `${role} on ${keyspace.name}`
}

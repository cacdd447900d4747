import type { Role } from '@stratakv/cluster-records'
import { type CustomCommand, InvalidArgumentError } from '@stratakv/core'
import { tikvMethods } from '@stratakv/proto'
import { roles as knownRoles } from '../grants.ts'
import { customCommandRule, moduleCommands } from './command-rules.ts'
import { findMethodRule } from './method-rules.ts'
import type { Rule } from './rule.ts'

/** Turns the arguments of `AccessControl.allow` into an entry of `GateDeps.addedRules`. @throws InvalidArgumentError */
export function addedRule(
  operation: string | CustomCommand,
  roles: readonly Role[] | 'anyone',
): [key: string, rule: Rule] {
  const key = keyOf(operation)
  if (roles === 'anyone') return [key, { roles }]
  if (!Array.isArray(roles) || !roles.every((role) => knownRoles.includes(role)))
    throw new InvalidArgumentError('roles', `must be 'anyone' or an array with any of ${knownRoles.join(', ')}`)
  const isCustomCommand = typeof operation !== 'string' || operation === tikvMethods.rawCoprocessor.path
  // Administrators may call a command before it is allowed, so they may afterwards too.
  return [key, isCustomCommand ? customCommandRule([...new Set<Role>(['admin', ...roles])]) : { roles: [...roles] }]
}

function keyOf(operation: string | CustomCommand): string {
  if (typeof operation === 'object' && typeof operation?.name === 'string') return `command ${operation.name}`
  if (typeof operation !== 'string' || !/^((GET|POST|PUT|PATCH|DELETE|ALL) )?\/\S*$/.test(operation))
    throw new InvalidArgumentError('operation', 'must be a custom command, a gRPC path, or an HTTP method and a path')
  if (findMethodRule(operation) !== undefined && !moduleCommands.some(({ path }) => path === operation))
    throw new InvalidArgumentError('operation', `cannot be ${operation}, whose rule is built in`)
  return operation
}

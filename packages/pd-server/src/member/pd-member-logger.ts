import type { Clock, Logger } from '@stratakv/core'
import { logPdConfig } from '../pd-config-log.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { ReplicationReporter } from '../replication-reporter.ts'
import type { PlacementDriverMember } from './placement-driver-member.ts'

export interface PdMemberLoggerDeps {
  readonly member: PlacementDriverMember
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Logs a PD member's state changes: what it is waiting for, the leader, and the membership. On the leader, also logs
 * region replication progress.
 */
export class PdMemberLogger {
  readonly #deps: PdMemberLoggerDeps
  readonly #unsubscribe: () => void
  #waitingFor: string | undefined
  #leaderName: string | undefined
  #memberNames = ''
  #leaderState:
    | { readonly placementDriver: EmbeddedPlacementDriver; readonly reporter: ReplicationReporter }
    | undefined

  constructor(deps: PdMemberLoggerDeps) {
    this.#deps = deps
    this.#unsubscribe = deps.member.subscribe(() => this.#onChange())
    this.#onChange()
  }

  close(): void {
    this.#unsubscribe()
    this.#leaderState?.reporter.close()
  }

  #onChange(): void {
    const { member, logger } = this.#deps
    const { waitingFor, leader, members } = member
    if (waitingFor !== this.#waitingFor) {
      this.#waitingFor = waitingFor
      if (waitingFor !== undefined) logger.info(`PD is waiting for ${waitingFor}`)
    }
    const names = members.map(({ name, isVoter }) => (isVoter ? name : `${name} (catching up)`)).join(', ')
    if (names !== this.#memberNames) {
      this.#memberNames = names
      logger.info('PD members changed', { members: names })
    }
    if (leader?.name !== this.#leaderName) {
      this.#leaderName = leader?.name
      if (leader === undefined) logger.warn('PD has no leader; waiting for an election')
      else logger.info(`${leader.id === member.self.id ? 'this node' : leader.name} is the PD leader`)
    }
    this.#updateLeaderReporting()
  }

  #updateLeaderReporting(): void {
    const { member, clock, logger } = this.#deps
    const { current } = member
    if (current === this.#leaderState?.placementDriver) return
    this.#leaderState?.reporter.close()
    if (current !== undefined) logPdConfig(current, logger)
    this.#leaderState = current && {
      placementDriver: current,
      reporter: new ReplicationReporter({ placementDriver: current, clock, logger }),
    }
  }
}

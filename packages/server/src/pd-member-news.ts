import type { Clock } from '@stratakv/core'
import type { EmbeddedPlacementDriver, PlacementDriverMember } from '@stratakv/pd-scheduler'
import type { Logger } from './log/logger.ts'
import { logPlacementSettings } from './placement-settings-news.ts'
import { ReplicationReporter } from './replication-news.ts'

export interface PdMemberNewsDeps {
  readonly member: PlacementDriverMember
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Logs a PD member's state changes: what it is waiting for, the leader, and the membership. On the leader, it also logs
 * replication progress.
 */
export class PdMemberNews {
  readonly #deps: PdMemberNewsDeps
  readonly #unfollow: () => void
  #waitsFor: string | undefined
  #leaderName: string | undefined
  #memberNames = ''
  #led: { readonly driver: EmbeddedPlacementDriver; readonly reporter: ReplicationReporter } | undefined

  constructor(deps: PdMemberNewsDeps) {
    this.#deps = deps
    this.#unfollow = deps.member.follow(() => this.#look())
    this.#look()
  }

  close(): void {
    this.#unfollow()
    this.#led?.reporter.close()
  }

  #look(): void {
    const { member, logger } = this.#deps
    const { waitsFor, leader, members } = member
    if (waitsFor !== this.#waitsFor) {
      this.#waitsFor = waitsFor
      if (waitsFor !== undefined) logger.info(`PD is waiting: ${waitsFor}`)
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
    this.#followTenure()
  }

  #followTenure(): void {
    const { member, clock, logger } = this.#deps
    const { current } = member
    if (current === this.#led?.driver) return
    this.#led?.reporter.close()
    if (current !== undefined) logPlacementSettings(current, logger)
    this.#led = current && {
      driver: current,
      reporter: new ReplicationReporter({ placementDriver: current, clock, logger }),
    }
  }
}

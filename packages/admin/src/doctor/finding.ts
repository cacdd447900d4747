/** One problem or observation reported by `stratakv doctor`. */
export interface Finding {
  /**
   * `error`: the node does not start, or data is lost. `warning`: something is wrong, but the node starts. `info`: no
   * action is needed.
   */
  readonly severity: 'error' | 'warning' | 'info'
  /** Machine-readable kind of finding. Codes are stable across versions. */
  readonly code: FindingCode
  /** The file, directory or record that the finding is about. */
  readonly location: string
  readonly detail: string
  /** The recommended action. */
  readonly advice: string
  /** The shell command for `advice`, if there is one. */
  readonly command?: string
  /** The repair that `--repair` would apply, if any. */
  readonly repair?: RepairKind
}

/** The repairs that the option `repair` can apply. */
export type RepairKind = 'rewrite-marker' | 'accept-lost-writes' | 'skip-lost-log'

/**
 * Kinds of findings. `NOT_CHECKED` marks the files of a custom engine or Raft log, which may or may not be intact. A
 * problem that PD reports has its type in upper case, such as `STORE_DOWN`: `docs/guides/health.md` lists them.
 */
export type FindingCode =
  | 'MARKER_MISSING'
  | 'MARKER_CORRUPTED'
  | 'NOT_CHECKED'
  | 'DIRECTORY_MISSING'
  | 'CLUSTER_MISMATCH'
  | 'ENGINE_FILE_CORRUPTED'
  | 'ENGINE_WRITES_LOST'
  | 'RAFT_LOG'
  | 'RAFT_LOG_LOST'
  | 'PD_CORRUPTED'
  | 'PD_TORN_TAIL'
  | 'STORE_RECORD_CORRUPTED'
  | 'STORE_UNKNOWN_TO_PD'
  | 'REGION_UNKNOWN_TO_PD'
  | 'REGION_OVERLAP'
  | 'KEY_CORRUPTED'
  | 'LOCK_CORRUPTED'
  | 'WRITE_CORRUPTED'
  | 'TXN_RECORDED_TWICE'
  | 'VALUE_MISSING'
  | 'VALUE_ORPHANED'
  | 'LOCK_WITHOUT_PRIMARY'
  | 'PD_UNAVAILABLE'
  | 'STORE_REMOVED'
  | 'STORE_UNREACHABLE'
  | 'STATUS_PORT_UNREACHABLE'
  | 'PD_MEMBER_UNREACHABLE'
  | 'REGION_UNAVAILABLE'
  | 'CERTIFICATE_EXPIRES'
  | (string & {})

/** Maximum number of findings that are listed per code. Further findings with that code are only counted. */
const maxListedPerCode = 20

/** Collects findings. For each code, it keeps the first {@link maxListedPerCode} and only counts the rest. */
export class FindingList {
  readonly #findings: Finding[] = []
  readonly #counts = new Map<FindingCode, number>()

  add(finding: Finding): void {
    const count = (this.#counts.get(finding.code) ?? 0) + 1
    this.#counts.set(finding.code, count)
    if (count <= maxListedPerCode) this.#findings.push(finding)
  }

  /** The findings, most severe first, plus a summary for each code that has omitted findings. */
  get all(): readonly Finding[] {
    const summaries: Finding[] = []
    for (const [code, count] of this.#counts) {
      if (count <= maxListedPerCode) continue
      const { severity, advice } = this.#findings.find((finding) => finding.code === code)!
      summaries.push({
        severity,
        code,
        location: 'more',
        detail: `and ${count - maxListedPerCode} more of the same`,
        advice,
      })
    }
    const rank = { error: 0, warning: 1, info: 2 }
    return [...this.#findings, ...summaries].sort((left, right) => rank[left.severity] - rank[right.severity])
  }
}

import { fromHex } from '@stratakv/core/internal'
import { formatKey } from '../../src/internal.ts'
import { Link } from '../shell/link.tsx'
import { formatTime, timestampMs } from '../ui/time-format.ts'

interface LockNoticeProps {
  readonly lock: { readonly kind: string; readonly start_ts: string; readonly primary: string }
}

const lockKindLabels: Readonly<Record<string, string>> = {
  put: 'for a put',
  delete: 'for a delete',
  lock: 'which does not change the value',
}

/** Shows which transaction has locked a key, and the lock type. */
export function LockNotice({ lock: { kind, start_ts, primary } }: LockNoticeProps) {
  return (
    <p class="failure">
      Locked since {formatTime(timestampMs(start_ts))} by transaction <span class="key">{start_ts}</span>,{' '}
      {lockKindLabels[kind] ?? kind}. The transaction's status is determined by its primary key,{' '}
      <span class="key">{formatKey(fromHex(primary))}</span>. See also <Link to="?page=transactions">lock waits</Link>.
    </p>
  )
}

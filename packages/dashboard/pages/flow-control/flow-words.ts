import { bytesText } from '../ui/amount.ts'
import type { FlowLimits } from './flow-curve.ts'

/** Formats the write limit. */
export function limitText({ bytes_per_second, refused_share }: FlowLimits): string {
  const speed = bytes_per_second === null ? 'no limit' : `${bytesText(bytes_per_second)}/s`
  return refused_share === 0 ? speed : `${speed}, ${Math.round(refused_share * 100)}% rejected`
}

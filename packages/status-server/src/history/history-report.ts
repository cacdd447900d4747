/** A store's response to `GET /history`. */
export interface HistoryReport {
  /** The store's clock at the time of the response, in Unix milliseconds. */
  readonly unix_ms: number
  /** Version of StrataKV. */
  readonly version: string
  /** Start of the first interval, in Unix milliseconds. */
  readonly from: number
  readonly interval_ms: number
  /** One value per interval for each metric name. `null` means no data, usually because the store was not running. */
  readonly metrics: Readonly<Record<string, readonly (number | null)[]>>
}

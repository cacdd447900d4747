import type { ComponentType } from 'preact'

/** A page of the dashboard. */
export interface Page {
  /** The name in the URL: `?page=stores`. */
  readonly name: string
  readonly title: string
  readonly Content: ComponentType
}

import type { ComponentChildren } from 'preact'
import { navigate } from './url-state.ts'

interface LinkProps {
  /** A dashboard URL, such as `?page=stores`. */
  readonly to: string
  readonly isCurrent?: boolean
  readonly children: ComponentChildren
}

/** A link within the dashboard. It navigates without a page load, unless the user opens it in a new tab. */
export function Link({ to, isCurrent, children }: LinkProps) {
  const onClick = (event: MouseEvent) => {
    if (event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return
    event.preventDefault()
    navigate(to)
  }
  return (
    <a href={to} aria-current={isCurrent ? 'page' : undefined} onClick={onClick}>
      {children}
    </a>
  )
}

import { useMemo, useState } from 'preact/hooks'
import { updateUrl } from '../shell/url-state.ts'
import {
  type FlameBox,
  type FlameDirection,
  type FlameNode,
  findNeighborBox,
  flameLayout,
  matchedFraction,
  matchesSearch,
  rootId,
} from './flame-layout.ts'
import { boxTitle, describeBox, formatPercent, type ValueKind } from './profile-format.ts'

interface FlameGraphProps {
  readonly root: FlameNode
  readonly kind: ValueKind
  readonly zoom: string | undefined
  readonly search: string
}

const directionByKey: Readonly<Record<string, FlameDirection>> = {
  ArrowUp: 'caller',
  ArrowDown: 'callee',
  ArrowLeft: 'previous',
  ArrowRight: 'next',
  Home: 'first',
}

const rowPixels = 20

/** Legend entries, keyed by CSS class suffix. */
const legends = {
  kinds: [
    ['source', 'application'],
    ['package', 'packages'],
    ['node', 'Node.js'],
    ['wasm', 'WebAssembly'],
    ['native', 'native code'],
  ],
  changes: [
    ['more', '+ increased'],
    ['less', '− decreased'],
    ['noise', 'unchanged or noise'],
  ],
} as const

/**
 * A top-down flame graph: each box is a function, its width is the function's cost, and the boxes below it are its
 * callees.
 *
 * The boxes are DOM elements rather than canvas drawings, so that a screen reader can read them as a tree.
 * d3-flame-graph supports neither screen readers nor the keyboard.
 */
export function FlameGraph({ root, kind, zoom, search }: FlameGraphProps) {
  const boxes = useMemo(() => flameLayout(root, zoom), [root, zoom])
  const [selectedId, setSelectedId] = useState(rootId)
  const [hoveredId, setHoveredId] = useState<string>()
  const indexOf = (id: string | undefined) => boxes.findIndex((box) => box.id === id)
  // The selected box can disappear after a zoom or when new profiles are loaded. The root is then selected instead.
  const selectedIndex = Math.max(0, indexOf(selectedId))
  const describedBox = boxes[indexOf(hoveredId)] ?? boxes[selectedIndex]!
  const zoomTo = (id: string) => {
    setSelectedId(id)
    updateUrl({ zoom: id === rootId ? undefined : id })
  }
  const onKeyDown = (event: KeyboardEvent) => {
    const direction = directionByKey[event.key]
    if (direction !== undefined) {
      const box = boxes[findNeighborBox(boxes, selectedIndex, direction)]!
      setSelectedId(box.id)
      setHoveredId(undefined)
      document.getElementById(elementId(box.id))?.scrollIntoView({ block: 'nearest' })
    } else if (event.key === 'Enter') zoomTo(boxes[selectedIndex]!.id)
    else if (event.key === 'Escape') zoomTo(rootId)
    else return
    event.preventDefault()
  }
  const boxIdUnderPointer = ({ target }: MouseEvent) =>
    (target as Element).closest<HTMLElement>('[data-box]')?.dataset.box
  // Memoized, so that thousands of elements are not re-rendered when the mouse moves.
  const boxElements = useMemo(() => <Boxes boxes={boxes} kind={kind} search={search} />, [boxes, kind, search])
  const matchedRatio = useMemo(() => matchedFraction(root, search), [root, search])
  return (
    <div class="flame">
      <p class="flame-about">
        {describeBox(kind, describedBox.node, root)}
        {search !== '' && (
          <span class="muted">
            {' '}
            · “{search}” matches {formatPercent(matchedRatio)} of the profile
          </span>
        )}
      </p>
      <div
        class="flame-boxes"
        role="tree"
        tabIndex={0}
        aria-label="Flame graph"
        aria-describedby="flame-keys"
        aria-activedescendant={elementId(boxes[selectedIndex]!.id)}
        style={{ height: `${(boxes.at(-1)!.depth + 1) * rowPixels}px` }}
        onKeyDown={onKeyDown}
        onPointerOver={(event) => setHoveredId(boxIdUnderPointer(event))}
        onPointerLeave={() => setHoveredId(undefined)}
        onClick={(event) => {
          const id = boxIdUnderPointer(event)
          if (id !== undefined) zoomTo(id)
        }}
      >
        {boxElements}
        <FocusOutline box={boxes[selectedIndex]!} />
      </div>
      <ul class="flame-legend" aria-label="Legend">
        {legends[root.totalBefore === undefined ? 'kinds' : 'changes'].map(([className, text]) => (
          <li key={className} class={`flame-${className}`}>
            {text}
          </li>
        ))}
      </ul>
      <p class="muted" id="flame-keys">
        Click or press Enter to zoom in, and Esc to reset. Arrow keys move down to callees, up to the caller, and
        sideways to neighbors.
      </p>
    </div>
  )
}

function elementId(boxId: string): string {
  return `flame-${boxId}`
}

function boxStyle({ left, width, depth }: FlameBox) {
  return { left: `${left * 100}%`, width: `${width * 100}%`, top: `${depth * rowPixels}px` }
}

/** Outlines the box that has the keyboard focus. */
function FocusOutline({ box }: { readonly box: FlameBox }) {
  return <div class="flame-mark" role="presentation" style={boxStyle(box)} />
}

interface BoxesProps extends Pick<FlameGraphProps, 'kind' | 'search'> {
  readonly boxes: readonly FlameBox[]
}

function Boxes({ boxes, kind, search }: BoxesProps) {
  const root = boxes[0]!.node
  return (
    <>
      {boxes.map((box) => (
        // biome-ignore lint/a11y/useFocusableInteractive: the tree keeps the focus, and aria-activedescendant identifies the selected box
        <div
          key={box.id}
          id={elementId(box.id)}
          data-box={box.id}
          class={`flame-box ${colorClassOf(box.node)} ${matchesSearch(box.node, search) ? 'flame-found' : ''}`}
          role="treeitem"
          aria-level={box.depth + 1}
          aria-label={describeBox(kind, box.node, root)}
          style={boxStyle(box)}
        >
          {box.width < minTextWidth ? '' : boxTitle(kind, box.node)}
        </div>
      ))}
    </>
  )
}

function colorClassOf({ kind, total, totalBefore, isNoise }: FlameNode): string {
  if (totalBefore === undefined) return `flame-${kind}`
  return isNoise ? 'flame-noise' : total > totalBefore ? 'flame-more' : 'flame-less'
}

/**
 * Minimum width that a box needs to show its label, as a fraction of the graph's width. In narrower boxes the label
 * would be clipped.
 */
const minTextWidth = 0.02

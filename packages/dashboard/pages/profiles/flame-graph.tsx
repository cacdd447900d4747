import { useMemo, useState } from 'preact/hooks'
import { changeAddress } from '../shell/address.ts'
import {
  type FlameBox,
  type FlameNode,
  type FlameStep,
  flameLayout,
  foundShare,
  isFound,
  steppedTo,
  wholeId,
} from './flame-layout.ts'
import { boxText, boxTitle, shareText, type ValueKind } from './profile-words.ts'

interface FlameGraphProps {
  readonly root: FlameNode
  readonly kind: ValueKind
  readonly zoom: string | undefined
  readonly search: string
}

const steps: Readonly<Record<string, FlameStep>> = {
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
    ['node', 'Node'],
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
  const [chosenId, setChosenId] = useState(wholeId)
  const [pointedId, setPointedId] = useState<string>()
  const placeOf = (id: string | undefined) => boxes.findIndex((box) => box.id === id)
  // Zooming or loading new profiles can remove the selected box.
  const at = Math.max(0, placeOf(chosenId))
  const shown = boxes[placeOf(pointedId)] ?? boxes[at]!
  const zoomTo = (id: string) => {
    setChosenId(id)
    changeAddress({ zoom: id === wholeId ? undefined : id })
  }
  const onKeyDown = (event: KeyboardEvent) => {
    const step = steps[event.key]
    if (step !== undefined) {
      const box = boxes[steppedTo(boxes, at, step)]!
      setChosenId(box.id)
      setPointedId(undefined)
      document.getElementById(elementId(box.id))?.scrollIntoView({ block: 'nearest' })
    } else if (event.key === 'Enter') zoomTo(boxes[at]!.id)
    else if (event.key === 'Escape') zoomTo(wholeId)
    else return
    event.preventDefault()
  }
  const idUnder = ({ target }: MouseEvent) => (target as Element).closest<HTMLElement>('[data-box]')?.dataset.box
  // Memoized, so that thousands of elements are not re-rendered when the mouse moves.
  const drawn = useMemo(() => <Boxes boxes={boxes} kind={kind} search={search} />, [boxes, kind, search])
  const found = useMemo(() => foundShare(root, search), [root, search])
  return (
    <div class="flame">
      <p class="flame-about">
        {boxText(kind, shown.node, root)}
        {search !== '' && (
          <span class="quiet">
            {' '}
            · “{search}” matches {shareText(found)} of the profile
          </span>
        )}
      </p>
      <div
        class="flame-boxes"
        role="tree"
        tabIndex={0}
        aria-label="Flame graph"
        aria-describedby="flame-keys"
        aria-activedescendant={elementId(boxes[at]!.id)}
        style={{ height: `${(boxes.at(-1)!.depth + 1) * rowPixels}px` }}
        onKeyDown={onKeyDown}
        onPointerOver={(event) => setPointedId(idUnder(event))}
        onPointerLeave={() => setPointedId(undefined)}
        onClick={(event) => {
          const id = idUnder(event)
          if (id !== undefined) zoomTo(id)
        }}
      >
        {drawn}
        <Mark box={boxes[at]!} />
      </div>
      <ul class="flame-legend" aria-label="Legend">
        {legends[root.totalBefore === undefined ? 'kinds' : 'changes'].map(([look, text]) => (
          <li key={look} class={`flame-${look}`}>
            {text}
          </li>
        ))}
      </ul>
      <p class="quiet" id="flame-keys">
        Click or press Enter to zoom in, and Esc to reset. Arrow keys move down to callees, up to the caller,
        and sideways to neighbors.
      </p>
    </div>
  )
}

function elementId(boxId: string): string {
  return `flame-${boxId}`
}

function placeStyle({ left, width, depth }: FlameBox) {
  return { left: `${left * 100}%`, width: `${width * 100}%`, top: `${depth * rowPixels}px` }
}

/** Outlines the box that has the keyboard focus. */
function Mark({ box }: { readonly box: FlameBox }) {
  return <div class="flame-mark" role="presentation" style={placeStyle(box)} />
}

interface BoxesProps extends Pick<FlameGraphProps, 'kind' | 'search'> {
  readonly boxes: readonly FlameBox[]
}

function Boxes({ boxes, kind, search }: BoxesProps) {
  const root = boxes[0]!.node
  return (
    <>
      {boxes.map((box) => (
        // biome-ignore lint/a11y/useFocusableInteractive: the tree has the focus, and aria-activedescendant names the box
        <div
          key={box.id}
          id={elementId(box.id)}
          data-box={box.id}
          class={`flame-box ${lookOf(box.node)} ${isFound(box.node, search) ? 'flame-found' : ''}`}
          role="treeitem"
          aria-level={box.depth + 1}
          aria-label={boxText(kind, box.node, root)}
          style={placeStyle(box)}
        >
          {box.width < minTextWidth ? '' : boxTitle(kind, box.node)}
        </div>
      ))}
    </>
  )
}

function lookOf({ kind, total, totalBefore, isNoise }: FlameNode): string {
  if (totalBefore === undefined) return `flame-${kind}`
  return isNoise ? 'flame-noise' : total > totalBefore ? 'flame-more' : 'flame-less'
}

/** Narrower boxes have no label, because it would be clipped. */
const minTextWidth = 0.02

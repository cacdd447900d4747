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

/** What the colours mean, by the end of their class. */
const legends = {
  kinds: [
    ['source', 'the program'],
    ['package', 'packages'],
    ['node', 'Node'],
    ['wasm', 'WebAssembly'],
    ['native', 'machine code'],
  ],
  changes: [
    ['more', '+ takes more'],
    ['less', '− takes less'],
    ['noise', 'no difference, or noise'],
  ],
} as const

/**
 * A flame graph that grows downwards: a box stands for a function, its width for what it took, and the boxes below it for what it called.
 *
 * The boxes are elements and not drawings on a canvas, so that a screen reader can read them as a tree. The library d3-flame-graph supports
 * neither a screen reader nor the keyboard.
 */
export function FlameGraph({ root, kind, zoom, search }: FlameGraphProps) {
  const boxes = useMemo(() => flameLayout(root, zoom), [root, zoom])
  const [chosenId, setChosenId] = useState(wholeId)
  const [pointedId, setPointedId] = useState<string>()
  const placeOf = (id: string | undefined) => boxes.findIndex((box) => box.id === id)
  // Zooming in and new profiles can take the chosen box away.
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
  // Thousands of elements, which stay as they are while the mouse moves over them.
  const drawn = useMemo(() => <Boxes boxes={boxes} kind={kind} search={search} />, [boxes, kind, search])
  const found = useMemo(() => foundShare(root, search), [root, search])
  return (
    <div class="flame">
      <p class="flame-about">
        {boxText(kind, shown.node, root)}
        {search !== '' && (
          <span class="quiet">
            {' '}
            · “{search}” is in {shareText(found)} of the profile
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
      <ul class="flame-legend" aria-label="Colours">
        {legends[root.totalBefore === undefined ? 'kinds' : 'changes'].map(([look, text]) => (
          <li key={look} class={`flame-${look}`}>
            {text}
          </li>
        ))}
      </ul>
      <p class="quiet" id="flame-keys">
        A click or Enter zooms in, Esc shows everything. Arrows lead down to what a function called, up to its caller,
        and to its neighbours.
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

/** Shows which box the keyboard is at. */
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

/** Narrow boxes have no text: it would only be cut off. */
const minTextWidth = 0.02

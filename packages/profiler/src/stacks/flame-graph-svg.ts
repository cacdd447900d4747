import { checkArgument, is } from '@stratakv/core/internal'
import type { FunctionInfo } from './frame-kind.ts'
import { type StackNode, type StackTree, stackTreeCheck } from './stack-tree.ts'

/** Sizes in pixels. */
const graphWidth = 1200
const rowHeight = 18
const titleHeight = 36
const characterWidth = 7
/** Minimum box width. Narrower boxes are omitted. */
const minBoxWidth = 0.5

const colors: Readonly<Record<FunctionInfo['kind'], string>> = {
  source: '#f0a35e',
  package: '#e3c567',
  node: '#9bc1a0',
  wasm: '#b9a5d6',
  native: '#c3c7cc',
}

/**
 * Renders stacks as a flame graph in script-free SVG. A box's width is its share of the profile, and callers are above
 * their callees. Hovering over a box shows its file and share.
 *
 * @param title a line of text above the graph
 */
export function renderFlameGraphSvg(tree: StackTree, title: string): string {
  checkArgument('tree', tree, stackTreeCheck)
  checkArgument('title', title, is.string)

  const { root } = tree
  const boxes: string[] = []
  let maxDepth = 0
  const draw = (node: StackNode, left: number, depth: number) => {
    const boxWidth = root.total === 0 ? graphWidth : (node.total / root.total) * graphWidth
    if (boxWidth < minBoxWidth) return
    maxDepth = Math.max(maxDepth, depth)
    boxes.push(
      renderBox(node, formatShare(node, root), { left, top: titleHeight + depth * rowHeight, width: boxWidth }),
    )

    let calleeLeft = left
    for (const callee of [...node.callees.values()].sort((left, right) => right.total - left.total)) {
      draw(callee, calleeLeft, depth + 1)
      calleeLeft += (callee.total / root.total) * graphWidth
    }
  }
  draw({ ...root, name: root.total === 0 ? 'nothing was recorded' : 'all' }, 0, 0)

  const height = titleHeight + (maxDepth + 1) * rowHeight
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${graphWidth} ${height}" width="${graphWidth}" height="${height}"`,
    ` font-family="monospace" font-size="12">\n<rect width="100%" height="100%" fill="#fff"/>\n`,
    `<text x="${graphWidth / 2}" y="22" text-anchor="middle" font-size="15">${escapeXml(title)}</text>\n`,
    ...boxes,
    '</svg>\n',
  ].join('')
}

function formatShare({ total }: StackNode, root: StackNode): string {
  return root.total === 0 ? '' : `${((100 * total) / root.total).toFixed(2)} %`
}

interface Box {
  readonly left: number
  readonly top: number
  readonly width: number
}

function renderBox({ name, file, kind }: StackNode, percent: string, { left, top, width }: Box): string {
  const tooltip = [name, file, percent].filter((field) => field !== '').join(', ')
  const maxLength = Math.floor((width - 4) / characterWidth)
  const label = name.length <= maxLength ? name : `${name.slice(0, Math.max(0, maxLength - 1))}…`
  const text = maxLength < 3 ? '' : `<text x="${(left + 3).toFixed(1)}" y="${top + 13}">${escapeXml(label)}</text>`
  const position = `x="${left.toFixed(1)}" y="${top}" width="${width.toFixed(1)}" height="${rowHeight - 1}"`
  return `<g><title>${escapeXml(tooltip)}</title><rect ${position} fill="${colors[kind]}" rx="1"/>${text}</g>\n`
}

/** Escapes text for XML. A function name can contain any character, so characters that XML forbids are replaced. */
function escapeXml(text: string): string {
  return text
    .replaceAll(/[^\t\n\r\u{20}-\u{d7ff}\u{e000}-\u{fffd}\u{10000}-\u{10ffff}]/gu, '\u{fffd}')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
}

/** Explains typical patterns and how to use the heatmap. */
export function HeatmapHelp() {
  return (
    <details class="panel heatmap-help">
      <summary>How to read the heatmap</summary>
      <p>
        Time runs from left to right, and keys from top to bottom. Each row is a region, or several low-traffic regions.
        Brighter cells have more reads and writes. Hatched areas have no data: no region reported, or PD was
        unavailable.
      </p>
      <dl>
        <dt>A bright horizontal line</dt>
        <dd>
          A key range is a hotspot. The store that serves it is the cluster's bottleneck. Spread these keys out, or
          split the range.
        </dd>
        <dt>A bright diagonal</dt>
        <dd>
          Keys are written in ascending order, so the last region receives all writes. Prefix the keys with a hash to
          spread the writes.
        </dd>
        <dt>Vertical bands</dt>
        <dd>A periodic job touches many keys, such as a backup, a report or a cleanup of old data.</dd>
        <dt>Uniform brightness</dt>
        <dd>The load is evenly distributed.</dd>
      </dl>
      <p id="heatmap-keys">
        Drag to zoom in, and click to select a cell. Keyboard: arrow keys move, Shift+arrow selects an area, Enter zooms
        in, Space selects a cell, Esc goes back.
      </p>
    </details>
  )
}

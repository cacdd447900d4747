/** Exits the process when its output pipe is closed, as with `| head`. */
export function exitOnBrokenPipe(output: NodeJS.WriteStream): void {
  output.on('error', () => process.exit())
}

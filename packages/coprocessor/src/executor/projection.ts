import type { Projection } from '@stratakv/proto/tipb'
import { Cell } from '../codec/datum.ts'
import { DatumWriter } from '../codec/datum-writer.ts'
import type { Columns } from '../codec/row.ts'
import type { Compiler } from '../expression/compiler.ts'
import type { Operand } from '../expression/operand.ts'

/** Evaluates expressions once per row. Their values are the columns of the executors that follow. */
export class ProjectedRow implements Columns {
  readonly columnCount: number
  readonly #operands: readonly Operand[]
  readonly #writer = new DatumWriter()
  readonly #cell = new Cell()
  readonly #starts: number[] = []
  #datums = this.#writer.view()

  constructor({ exprs }: Projection, compiler: Compiler) {
    this.columnCount = exprs.length
    this.#operands = exprs.map((expr) => compiler.compile(expr))
  }

  /** Call it when the row before the projection has changed. */
  evaluate(): void {
    const writer = this.#writer
    writer.length = 0
    for (let index = 0; index < this.columnCount; index++) {
      this.#starts[index] = writer.length
      this.#operands[index]!.write(writer)
    }
    this.#datums = writer.view()
  }

  reader(offset: number): () => Cell {
    return () => this.#cell.parse(this.#datums, this.#starts[offset]!)
  }
}

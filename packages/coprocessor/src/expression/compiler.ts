import type { FieldBudget } from '@stratakv/core'
import { Expr, type FieldType } from '@stratakv/proto/tipb'
import { Cell, flag } from '../codec/datum.ts'
import { mysqlType } from '../codec/field-type.ts'
import type { Row } from '../codec/row.ts'
import { malformed, required, unsupported } from '../errors.ts'
import type { Evaluation } from './evaluation.ts'
import { exprType } from './expr-type.ts'
import { checkArity, logicalAnd, logicalOr, scalarFunctions } from './functions.ts'
import { columnOperand, constantOperand, type Operand } from './operand.ts'

/** The datum flag of each kind of constant. */
const constantFlags: Readonly<Record<number, number>> = {
  [exprType.null]: flag.null,
  [exprType.int64]: flag.int,
  [exprType.uint64]: flag.uint,
  [exprType.float32]: flag.float,
  [exprType.float64]: flag.float,
  [exprType.string]: flag.bytes,
  [exprType.bytes]: flag.bytes,
  [exprType.mysqlBit]: flag.bytes,
  [exprType.mysqlDecimal]: flag.decimal,
  [exprType.mysqlDuration]: flag.duration,
  [exprType.mysqlEnum]: flag.uint,
  [exprType.mysqlTime]: flag.uint,
}
/** As TiKV's `end-point-recursion-limit`. A chain of ANDs or ORs counts as one level. */
const maxDepth = 1000

/** Turns TiDB's expressions into operands that evaluate them for the current row of a scan. */
export class Compiler {
  readonly evaluation: Evaluation
  readonly #row: Row
  readonly #columnCount: number
  readonly #budget: FieldBudget

  constructor(row: Row, columnCount: number, evaluation: Evaluation, budget: FieldBudget) {
    this.evaluation = evaluation
    this.#row = row
    this.#columnCount = columnCount
    this.#budget = budget
  }

  compile(expr: Expr, depth = 0): Operand {
    if (depth > maxDepth) throw unsupported(`expressions that are nested more than ${maxDepth} levels deep`)
    const field = required(expr.fieldType, 'the type of an expression')
    if (expr.tp === exprType.scalarFunc) return this.#call(expr, field, depth)
    if (expr.tp !== exprType.columnRef) return constantOperand(field, constantCell(expr, field), this.evaluation)
    return columnOperand(field, this.column(Number(new Cell().set(flag.int, expr.val).int())), this.evaluation)
  }

  column(offset: number): () => Cell {
    if (offset < 0 || offset >= this.#columnCount) throw malformed(`the scan has no column ${offset}`)
    return this.#row.reader(offset)
  }

  children(expr: Expr): Expr[] {
    return expr.children.map((bytes) => Expr.decode(bytes, this.#budget))
  }

  #call(expr: Expr, field: FieldType, depth: number): Operand {
    const definition = scalarFunctions.get(expr.sig)
    if (definition === undefined)
      throw unsupported(
        `the function with the signature ${expr.sig}: add its name to mysql.expr_pushdown_blacklist, with the default store_type`,
      )
    const args = this.#flatten(expr).map((child) => this.compile(child, depth + 1))
    checkArity(definition.arity, args.length)
    const get = definition.compile({ args, field, evaluation: this.evaluation })
    const type = definition.result ?? 'int'
    const write: Operand['write'] = (writer) => {
      const value = get()
      if (value === null) writer.null()
      else writer[type](value)
    }
    return { field, type, isConstant: false, get, write }
  }

  /** Returns the arguments of a call. Those of nested ANDs, or of nested ORs, become one list. */
  #flatten(expr: Expr): Expr[] {
    if (expr.sig !== logicalAnd && expr.sig !== logicalOr) return this.children(expr)
    const args: Expr[] = []
    for (const pending = [expr]; pending.length > 0; ) {
      const next = pending.pop()!
      if (next.tp !== exprType.scalarFunc || next.sig !== expr.sig) args.push(next)
      else for (const child of this.children(next).reverse()) pending.push(child)
    }
    return args
  }
}

function constantCell({ tp, val }: Expr, field: FieldType): Cell {
  const cellFlag = constantFlags[tp]
  if (cellFlag === undefined) throw unsupported(`expressions of the kind ${tp}`)
  if (cellFlag !== flag.bytes || field.tp !== mysqlType.bit) return new Cell().set(cellFlag, val)
  if (val.length > 8) throw malformed('a BIT value has more than 64 bits')
  const bits = new Uint8Array(8)
  bits.set(val, 8 - val.length)
  return new Cell().set(flag.uint, bits)
}

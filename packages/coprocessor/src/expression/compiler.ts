import type { FieldBudget } from '@stratakv/core'
import { Expr, type FieldType } from '@stratakv/proto/tipb'
import { Cell, flag } from '../codec/datum.ts'
import { mysqlType } from '../codec/field-type.ts'
import type { Columns } from '../codec/row.ts'
import { blacklistAdvice, malformed, required, unsupported } from '../errors.ts'
import { scalarFunctions } from '../functions/function-table.ts'
import { checkArity } from '../functions/scalar-function.ts'
import { signatures } from '../functions/signatures.ts'
import { countBytes } from '../step-budget.ts'
import type { Evaluation } from './evaluation.ts'
import { exprType } from './expr-type.ts'
import { callOperand, columnOperand, constantOperand, type Operand } from './operand.ts'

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
/** What a call or a column counts as while a plan is built. This limits their number, and thereby a row's work on small values. */
export const planNodeBytes = 24

/** Turns TiDB's expressions into operands that evaluate them for the current row. */
export class Compiler {
  readonly evaluation: Evaluation
  /** True once it has compiled a division of DECIMAL values, whose result has more digits than its type. */
  hasQuotient = false
  readonly #row: Columns
  readonly #budget: FieldBudget

  constructor(row: Columns, evaluation: Evaluation, budget: FieldBudget) {
    this.evaluation = evaluation
    this.#row = row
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
    if (offset < 0 || offset >= this.#row.columnCount) throw malformed(`a row has no column ${offset}`)
    countBytes(planNodeBytes)
    return this.#row.reader(offset)
  }

  children(expr: Expr): Expr[] {
    return expr.children.map((bytes) => Expr.decode(bytes, this.#budget))
  }

  #call(expr: Expr, field: FieldType, depth: number): Operand {
    const definition = scalarFunctions.get(expr.sig)
    if (definition === undefined) throw unsupported(`the function with the signature ${expr.sig}. ${blacklistAdvice}`)
    countBytes(planNodeBytes)
    this.hasQuotient ||= expr.sig === signatures.DivideDecimal
    const args = this.#flatten(expr).map((child) => this.compile(child, depth + 1))
    checkArity(definition.arity, args.length)
    const { evaluation } = this
    const operand = callOperand(
      field,
      definition.result,
      definition.compile({ args, field, metadata: expr.val, evaluation }),
      evaluation,
    )
    const isCast = expr.sig === signatures.CastIntAsString || expr.sig === signatures.CastStringAsString
    return isCast ? { ...operand, castFrom: args[0]!.field } : operand
  }

  /** Returns the arguments of a call. Those of nested ANDs, or of nested ORs, become one list. */
  #flatten(expr: Expr): Expr[] {
    if (expr.sig !== signatures.LogicalAnd && expr.sig !== signatures.LogicalOr) return this.children(expr)
    const args: Expr[] = []
    for (const pending = [expr]; pending.length > 0;) {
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

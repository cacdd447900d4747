import type { Script } from './script.ts'

// Every function on values of every type. `record` turns these statements into the tests that run without TiDB.

const setup = [
  `CREATE TABLE f (id INT PRIMARY KEY, i BIGINT, u BIGINT UNSIGNED, d DECIMAL(20,3), r DOUBLE, s VARCHAR(40), b VARBINARY(40),
    g VARCHAR(10) CHARACTER SET gbk, t DATETIME(3), du TIME(2), j JSON)`,
  `INSERT INTO f VALUES
    (1, 20210314, 3, 20210314013005.250, 20201231, '2021-01-03 23:59:59.75', '12:30:05', '中a', '2020-12-31 23:59:59.500', '12:30:05.50', '"2021-03-14 01:02:03"'),
    (2, -7, 9007199254740993, -2.500, -0.75, ' é😀b ', x'ff00616263', '', '2021-01-03 00:00:00', '-25:10:05.26', '{"a": [1, 2.5, "x"], "b": null}'),
    (3, 2, 1, 3.125, 2.5, '12', '', 'A', '1999-02-28 13:04:05.001', '00:00:00', '[12, true]'),
    (4, 0, 0, 0, 0, '[1, {"a": 2}]', '-3', NULL, '2024-02-29 12:00:00', '838:59:59', '20210314'),
    (5, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)`,
]

/** For each type, a column and a second value. */
const operands = Object.entries({
  i: 'id - 1',
  d: 'id / 8',
  r: 'id - 0.5e0',
  s: "CONCAT(id - 2, '2')",
  t: 'CAST(20210100 + id AS DATETIME(3))',
  du: 'MAKETIME(id - 3, 0, 0)',
  j: 'JSON_ARRAY(12, id = 3)',
})

const onEveryType = operands.flatMap(([column, other]) => [
  ['<', '<=', '>', '>=', '=', '<>', '<=>'].map((operator) => `${column} ${operator} ${other}`).join(', '),
  `${column} IN (${other}, ${column}), IF(id > 2, ${column}, ${other}), CASE WHEN id = 1 THEN ${other} WHEN i THEN ${column} END`,
  `IFNULL(${column}, ${other}), COALESCE(${column}, ${other})`,
  // TiDB takes aggregates that differ only in the type of a cast for the same one, so each needs its own statement.
  ...['SIGNED', 'DOUBLE', 'DECIMAL(16, 1)', 'CHAR'].map((type) => `CAST(${column} AS ${type})`),
  ...(column === 'du' ? [] : [`CAST(${column} AS DATETIME)`]),
  ...(column === 's' ? [] : [`CAST(${column} AS JSON)`]),
  ...(column === 'j' ? [] : [`CAST(${column} AS TIME(1)), ${column} IS NULL`]),
])

const onNumbers = ['i', 'd', 'r'].flatMap((n) => [
  `${n} + id, ${n} - id, ${n} * id, ${n} / id, ${n} % id, id / ${n}, id % ${n}, -${n}`,
  `ABS(${n}), CEIL(${n}), FLOOR(${n}), ROUND(${n}), SIGN(${n}), FIELD(${n}, 2, ${n})`,
  `NOT ${n}, ${n} IS TRUE, ${n} IS FALSE, ${n} AND id, ${n} OR id < 2, ${n} XOR id`,
])

/** The last digits of these functions depend on the library. */
const approximate =
  'LN(r) LOG(2,r) LOG2(r) LOG10(r) EXP(r%5) POW(r%9,3) SQRT(r) SIN(r) COS(r) COT(r+1) ASIN(r) ACOS(r) ATAN(r) ATAN(r,id) DEGREES(r) RADIANS(r)'

const others = [
  'u + id, u * id, u % id, id % u, u % u, ABS(u), CAST(i AS UNSIGNED), CAST(r AS UNSIGNED), CAST(d AS UNSIGNED)',
  'i & u, i | u, i ^ u, ~i, i << id, i >> id, u << 62, RAND(i)',
  'CEIL(CAST(d AS DECIMAL(15,1))), FLOOR(CAST(d AS DECIMAL(15,1))), CEIL(d * d), FLOOR(d * d)',
  approximate
    .split(' ')
    .map((call) => `CAST(${call} AS DECIMAL(20,4))`)
    .join(', '),
  'CONV(s, 10, 16), CONV(i, -10, -2), CONV(b, 36, 10), CONV(s, 1, 10), CRC32(s), MD5(b), SHA1(s), UNCOMPRESSED_LENGTH(b)',
  ...['s', 'b'].flatMap((s) => [
    `LENGTH(${s}), BIT_LENGTH(${s}), CHAR_LENGTH(${s}), ASCII(${s}), HEX(${s}), REVERSE(${s}), LTRIM(${s}), RTRIM(${s})`,
    `SUBSTRING(${s}, 3), SUBSTRING(${s}, -2), SUBSTRING(${s}, 2, id), SUBSTRING(${s}, -9, 2), RIGHT(${s}, id), RIGHT(${s}, i)`,
    `CAST(${s} AS BINARY(6)), ${s} LIKE '%2%', STRCMP(${s}, '12'), FIELD(${s}, '', '12')`,
  ]),
  "CAST(s AS CHAR(3)), CONCAT(s, i), CONCAT_WS('-', s, NULL, id), REPLACE(s, '2', '--'), SPACE(i % 5), ELT(id, s, 'x'), HEX(i), HEX(g), LENGTH(g)",
  'YEAR(t), MONTH(t), DAYOFMONTH(t), DAYOFWEEK(t), DAYOFYEAR(t), MONTHNAME(t), DATE(t), DATEDIFF(t, 20200301)',
  `WEEK(t), WEEKOFYEAR(t), ${[1, 2, 3, 4, 5, 6, 7].map((mode) => `WEEK(t, ${mode})`).join(', ')}`,
  "DATE_FORMAT(t, '%a %b %c %D %d %e %f %H %h %I %i %j %k %l %M %m %p %r %S %s %T %U %u %V %v %W %w %X %x %Y %y %% %q é')",
  'HOUR(du), MINUTE(du), SECOND(du), MICROSECOND(du), TIME_TO_SEC(du), MAKETIME(i, id, r), MAKEDATE(id * 30, i), FROM_DAYS(id * 200)',
  "JSON_TYPE(j), JSON_LENGTH(j), JSON_LENGTH(JSON_ARRAY(j), '$[0].a'), j->'$.a[1]', j->>'$.a[2]', j->'$**[0]', JSON_EXTRACT(j, '$[1]', '$.*')",
  "JSON_SET(j, '$.a[0]', s, '$[7]', i), JSON_INSERT(j, '$.a', 1, '$.c', t), JSON_REMOVE(j, '$.a[1]', '$[0]')",
  "JSON_OBJECT('z', j, 'a', r), JSON_MERGE(j, j, JSON_OBJECT('a', id))",
]

const expressionLists = [...onEveryType, ...onNumbers, ...others]

function splitList(list: string): string[] {
  const expressions = ['']
  let depth = 0
  for (const token of list.match(/'[^']*'|./g)!) {
    depth += Number(token === '(') - Number(token === ')')
    expressions.push(token === ',' && depth === 0 ? '' : expressions.pop() + token)
  }
  return expressions.map((expression) => expression.trim())
}

/** A hint can force an aggregate into the store, but not a projection. Each group is one row. */
function evaluateInStore(list: string, where = ''): string {
  const outputs = ['id', ...splitList(list)].map((expression) => `MAX(${expression})`)
  return `SELECT /*+ AGG_TO_COP() */ ${outputs.join(', ')} FROM f ${where} GROUP BY HEX(id)`
}

/** The plan of each function in a filter, a sort key and an aggregate. The table is empty, so statistics play no part. */
export const planScript: Script = {
  name: 'plans',
  acceptsOnlyUnistore: true,
  statements: [
    setup[0]!,
    ...expressionLists
      .flatMap(splitList)
      .flatMap((expression) => [
        `EXPLAIN SELECT id FROM f WHERE ${expression} LIMIT 10`,
        `EXPLAIN SELECT id FROM f ORDER BY ${expression} LIMIT 10`,
        `EXPLAIN SELECT AVG(${expression}) FROM f`,
      ]),
  ],
}

export const functionScripts: readonly Script[] = [
  {
    name: 'functions',
    statements: [
      ...setup,
      ...expressionLists.map((list) => evaluateInStore(list)),
      // A newer TiDB shows its own zero date without a fraction, and one from a store with the fraction of its type.
      ...['d', 's', 't'].map((column) => evaluateInStore(`CAST(${column} AS DATETIME(1))`, 'WHERE id <> 4')),
      evaluateInStore('CAST(s AS JSON), CAST(j AS TIME)', 'WHERE id BETWEEN 4 AND 5'),
      "SELECT id FROM f WHERE CONCAT(g COLLATE gbk_bin, x'd6d0') = '中a中' OR CAST(REVERSE(b) AS CHAR CHARACTER SET latin1) = '3-'",
      'SELECT /*+ AGG_TO_COP() */ BIT_AND(i), BIT_OR(d), BIT_XOR(s), SUM(d * id), AVG(i / 3), MIN(DATE(t)), MAX(-r) FROM f',
      'SELECT /*+ AGG_TO_COP() */ COUNT(*), MAX(CAST(t AS TIME)) FROM f GROUP BY YEAR(t) % 2',
      'SELECT id FROM f ORDER BY REVERSE(s) DESC LIMIT 2',
      'SET tidb_opt_projection_push_down = ON',
      'SELECT CONCAT(s, t, j), d * r + i FROM f WHERE id > 1',
    ],
  },
  {
    name: 'quotients',
    statements: [
      ...setup,
      "ALTER TABLE f ADD COLUMN e ENUM('x', 'y') DEFAULT 'y'",
      'ALTER TABLE f ADD COLUMN bits BIT(9) DEFAULT 257',
      'ALTER TABLE f ADD COLUMN single FLOAT DEFAULT 0.1',
      "ALTER TABLE f ADD COLUMN stamp TIMESTAMP(2) DEFAULT '2021-03-14 01:30:00.25'",
      'SPLIT TABLE f BY (2), (3), (4)',
      "SET time_zone = '+05:45'",
      // If the sum of each region were rounded, the total would be 0.9999.
      'SELECT /*+ AGG_TO_COP() */ SUM(id / (3 * id)) FROM f WHERE id < 4',
      // Such results are chunks, with a layout for each type.
      ...['i', 'u', 'd', 'r', 's', 'b', 't', 'DATE(t)', 'du', 'e', 'bits', 'single', 'stamp'].map(
        (key) => `SELECT /*+ AGG_TO_COP() */ MAX(${key}), AVG(d / 8) FROM f GROUP BY ${key}`,
      ),
      'SELECT /*+ AGG_TO_COP() */ MAX(j), SUM(d / 8) FROM f GROUP BY HEX(id)',
    ],
  },
]

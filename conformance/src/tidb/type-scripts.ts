import { charsetOf, collations, quote } from './column-types.ts'
import type { Script } from './script.ts'

/** For each type, ascending values that include its extremes. */
const valuesByType: Readonly<Record<string, readonly string[]>> = {
  TINYINT: ['-128', '-1', '0', '127'],
  'SMALLINT UNSIGNED': ['0', '255', '256', '65535'],
  MEDIUMINT: ['-8388608', '-129', '32768', '8388607'],
  'INT UNSIGNED': ['0', '1', '2147483648', '4294967295'],
  BIGINT: ['-9223372036854775808', '9007199254740992', '9007199254740993', '9223372036854775807'],
  'BIGINT UNSIGNED': ['0', '9223372036854775807', '9223372036854775808', '18446744073709551615'],
  FLOAT: ['-1.5e0', '0e0', '0.25e0', '16777216e0'],
  DOUBLE: ['-1e15', '0e0', '0.5e0', '1e15'],
  'DECIMAL(10,2)': ['-99999999.99', '0', '0.01', '99999999.99'],
  'DECIMAL(65,30)': [`-${'9'.repeat(35)}.5`, `-0.${'0'.repeat(29)}1`, '1', `${'9'.repeat(34)}.${'9'.repeat(30)}`],
  DATE: ["'1000-01-01'", "'2020-02-29'", "'2020-03-01'", "'9999-12-31'"],
  'DATETIME(6)': ["'1000-01-01'", "'2020-02-29 23:59:59.999999'", "'2020-03-01'", "'9999-12-31 23:59:59.999999'"],
  'TIMESTAMP(3)': ["'1970-01-01 00:00:01'", "'2020-02-29 23:59:59.999'", "'2020-03-01'", "'2038-01-19 03:14:07'"],
  'TIME(6)': ["TIME '-838:59:59'", "TIME '-00:00:00.000001'", "TIME '00:00:00'", "TIME '838:59:59'"],
  YEAR: ['0', '1901', '2000', '2155'],
  'CHAR(10)': ["''", "'A'", "'a'", "'😀'"],
  'VARCHAR(20)': ["''", "'12345678'", "'a  '", "'中文'"],
  'BINARY(3)': ["x'000000'", "x'610000'", "x'612000'", "x'ffffff'"],
  'VARBINARY(20)': ["''", "x'00'", "'a '", "x'ff00ff'"],
  TEXT: ["''", "'abc'", "'abcd'", "'b'"],
  BLOB: ["''", "x'00'", "x'61626364'", "x'fe'"],
  "ENUM('z', 'b', 'a', 'c')": ["'z'", "'b'", "'a'", "'c'"],
  "SET('z', 'b', 'a')": ["''", "'z'", "'z,b'", "'a'"],
  'BIT(1)': ['0', '0', '1', '1'],
  'BIT(64)': ['0', '255', '256', '18446744073709551615'],
  JSON: ["'null'", "'2.5'", `'"a"'`, `'[1, {"b": true}]'`].map((text) => `CAST(${text} AS JSON)`),
}

/** Every type in a row, in an index, as a clustered primary key and as the default of an added column. */
function typeScript([type, values]: [string, readonly string[]], rowFormat: 1 | 2): Script {
  const isLarge = ['TEXT', 'BLOB', 'JSON'].includes(type)
  const key = isLarge ? 'v(3)' : 'v'
  const [lowest, low, high] = values
  const rows = [...values, 'NULL', high].map((value, id) => `(${id}, ${value})`)
  const isNumber = /INT|FLOAT|DOUBLE|DECIMAL/.test(type)
  const inIndex = [
    `SELECT id, v FROM t USE INDEX (v) WHERE v <> ${low}`,
    `CREATE TABLE k (v ${type}, id INT, n INT, PRIMARY KEY (${key}, id) CLUSTERED, KEY n (n))`,
    'INSERT INTO k SELECT v, id, -id FROM t WHERE v IS NOT NULL',
    'SELECT * FROM k USE INDEX ()',
    `SELECT * FROM k USE INDEX (n) WHERE v <> ${high} ORDER BY n DESC`,
    'ADMIN CHECK TABLE t',
    'ADMIN CHECK TABLE k',
  ]
  const added = [
    `ALTER TABLE t ADD COLUMN w ${type} DEFAULT ${low!.replace(/^TIME /, '')}`,
    `SELECT id, w FROM t WHERE w = ${low}`,
  ]
  return {
    name: `format-${rowFormat}/${type.replace(/\('.*/, '').replace(' ', '-').toLowerCase()}`,
    rowFormat,
    statements: [
      `CREATE TABLE t (id INT PRIMARY KEY, v ${type} NULL${type === 'JSON' ? '' : `, KEY v (${key})`})`,
      `INSERT INTO t VALUES ${rows.join(', ')}`,
      `SELECT * FROM t USE INDEX () WHERE v < ${high} OR v IS NULL`,
      `SELECT id FROM t USE INDEX () WHERE v IN (${lowest}, ${high}) OR v <=> NULL`,
      `SELECT id FROM t USE INDEX () WHERE v >= ${low} AND NOT (v = ${high})`,
      'SELECT id FROM t USE INDEX () WHERE v',
      'SELECT * FROM t USE INDEX () ORDER BY v DESC, id LIMIT 3',
      `SELECT /*+ AGG_TO_COP() */ COUNT(v), MIN(v), MAX(v)${isNumber ? ', SUM(v)' : ''} FROM t USE INDEX ()`,
      'SELECT /*+ AGG_TO_COP() */ v, COUNT(*) FROM t USE INDEX () GROUP BY v',
      // The row format does not affect indexes and defaults.
      ...(rowFormat === 2 && type !== 'JSON' ? inIndex : []),
      ...(rowFormat === 2 && !isLarge ? added : []),
    ],
  }
}

function collationScript(collation: string): Script {
  const charset = charsetOf(collation)
  const wider = { ascii: [], gbk: ['啊', '中', 'é'], latin1: ['é', 'É'], utf8: ['ß', 'Ä', '中'] }[charset] ?? [
    'ß',
    'Ä',
    '😀',
  ]
  const values = ['', ' ', 'a', 'A', 'a ', 'a\t', 'ab', 'aB  ', 'a%', 'b', 'ss', 'Z', ...wider]
  const type = `VARCHAR(8) CHARACTER SET ${charset} COLLATE ${collation}`
  const last = quote(values.at(-1)!)
  return {
    name: `collation/${collation}`,
    statements: [
      `CREATE TABLE t (id INT, s ${type}, u ${type}, PRIMARY KEY (u, id) CLUSTERED, KEY s (s), UNIQUE KEY p (s(1), id))`,
      `INSERT INTO t VALUES ${values.map((value, id) => `(${id}, ${quote(value)}, ${quote(values[(id + 1) % values.length]!)})`).join(', ')}`,
      "SELECT * FROM t USE INDEX () WHERE s = 'a'",
      'SELECT * FROM t USE INDEX () WHERE s < u',
      `SELECT id FROM t USE INDEX () WHERE s IN ('SS', 'ab', ${last})`,
      "SELECT id FROM t USE INDEX () WHERE s LIKE 'a_' OR s LIKE '%S'",
      // In a binary string, the oracles wrongly let `_` match a character of several bytes.
      `SELECT id FROM t USE INDEX () WHERE s LIKE '${collation === 'binary' ? '_b' : '_'}' OR s LIKE 'a|%' ESCAPE '|'`,
      "SELECT * FROM t USE INDEX (s) WHERE s >= 'a' AND u <> 'b'",
      "SELECT * FROM t USE INDEX (p) WHERE s > 'a'",
      'SELECT id, s FROM t USE INDEX () ORDER BY s DESC, id LIMIT 7',
      'SELECT /*+ AGG_TO_COP() */ MIN(id), COUNT(*) FROM t USE INDEX () GROUP BY s',
      'SELECT /*+ AGG_TO_COP(), STREAM_AGG() */ MAX(id), COUNT(*) FROM t USE INDEX (s) GROUP BY s',
      'SELECT /*+ AGG_TO_COP() */ MIN(s), MAX(s) FROM t USE INDEX () WHERE id IN (6, 9, 11)',
      'ADMIN CHECK TABLE t',
    ],
  }
}

/** One script for each column type in each row format, and one for each collation. */
export const typeScripts: readonly Script[] = [
  ...Object.entries(valuesByType).flatMap((entry) => [typeScript(entry, 1), typeScript(entry, 2)]),
  ...collations.map(collationScript),
]

import type { Script } from './script.ts'

function rowsOf(count: number, row: (id: number) => string): string {
  return Array.from({ length: count }, (_, id) => `(${row(id)})`).join(', ')
}

const orderColumns = 'id BIGINT NOT NULL, shop VARCHAR(8) NOT NULL, amount DECIMAL(8,2), quantity INT, note VARCHAR(20)'
const orderIndexes = 'KEY quantity (quantity, amount), UNIQUE KEY note (note, id), KEY prefix (note(2))'
const orders = rowsOf(24, (id) => {
  const quantity = id % 7 === 0 ? 'NULL' : id % 5
  return `${id - 4}, '${['north', 'south ', 'east'][id % 3]}', ${id * 1.25 - 9}, ${quantity}, ${id % 6 === 0 ? 'NULL' : `'n${(id * 7) % 24}'`}`
})

const orderQueries = [
  'SELECT * FROM t',
  'SELECT * FROM t ORDER BY id DESC LIMIT 5',
  'SELECT * FROM t WHERE id BETWEEN -2 AND 3 OR id > 15 ORDER BY id DESC',
  'SELECT id, quantity, amount FROM t USE INDEX (quantity) WHERE quantity IN (1, 3) AND amount > 0',
  'SELECT quantity, amount FROM t USE INDEX (quantity) ORDER BY quantity DESC, amount DESC LIMIT 4 OFFSET 2',
  "SELECT id, note FROM t USE INDEX (note) WHERE note IS NULL OR note > 'n2'",
  "SELECT * FROM t USE INDEX (prefix) WHERE note LIKE 'n1%' AND quantity <> 2",
  "SELECT /*+ USE_INDEX_MERGE(t, quantity, note) */ * FROM t WHERE quantity = 4 OR note = 'n7'",
  'SELECT id, shop FROM t WHERE quantity > 0 ORDER BY shop, amount DESC LIMIT 6',
  'SELECT /*+ AGG_TO_COP(), HASH_AGG() */ shop, COUNT(*), COUNT(quantity), SUM(amount), MIN(note), MAX(id) FROM t GROUP BY shop',
  'SELECT /*+ AGG_TO_COP(), STREAM_AGG() */ quantity, SUM(amount), AVG(amount) FROM t USE INDEX (quantity) GROUP BY quantity',
  'SELECT /*+ AGG_TO_COP() */ COUNT(*), SUM(quantity), AVG(quantity), MIN(amount) FROM t WHERE amount > 1000',
  'SELECT BIT_OR(quantity), COUNT(DISTINCT shop) FROM t WHERE id % 2 = 0 AND LENGTH(note) = 3',
  'SELECT /*+ INL_JOIN(b) */ a.id, b.id FROM t a JOIN t b ON a.id = b.quantity WHERE b.amount < 5',
  'SELECT id, (SELECT MAX(b.amount) FROM t b WHERE b.quantity < a.quantity) FROM t a WHERE id < 0',
  // A transaction reads its own writes on top of the store's rows.
  'BEGIN',
  'UPDATE t SET quantity = 9 WHERE amount < -5',
  "DELETE FROM t WHERE shop = 'east' AND quantity < 3",
  'SELECT * FROM t WHERE quantity > 1',
  'COMMIT',
  'SELECT id, quantity FROM t USE INDEX (quantity) WHERE quantity > 1',
  'ADMIN CHECK TABLE t',
]

function layout(name: string, primaryKey: string, suffix = '', setup: readonly string[] = []): Script {
  return {
    name: `layout/${name}`,
    statements: [
      `CREATE TABLE t (${orderColumns}, ${primaryKey}${orderIndexes})${suffix}`,
      `INSERT INTO t VALUES ${orders}`,
      ...setup,
      ...orderQueries,
    ],
  }
}

const byRange =
  ' PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (0), PARTITION b VALUES LESS THAN (9), PARTITION c VALUES LESS THAN MAXVALUE)'

const layouts = [
  layout('integer-handle', 'PRIMARY KEY (id) CLUSTERED, '),
  layout('common-handle', 'PRIMARY KEY (shop, id) CLUSTERED, '),
  layout('prefix-handle', 'PRIMARY KEY (shop(2), id) CLUSTERED, '),
  layout('nonclustered', 'PRIMARY KEY (id) NONCLUSTERED, '),
  layout('no-primary-key', '', ' SHARD_ROW_ID_BITS = 3 PRE_SPLIT_REGIONS = 2'),
  layout('many-regions', 'PRIMARY KEY (id) CLUSTERED, ', '', [
    'SPLIT TABLE t BY (-100), (-1), (2), (3), (8), (13), (100), (200)',
    'SPLIT TABLE t INDEX quantity BY (1, 0), (2, 5), (3, 0), (50, 0)',
  ]),
  ...['static', 'dynamic'].flatMap((mode) => {
    const setup = [`SET tidb_partition_prune_mode = '${mode}'`]
    return [
      layout(`range-${mode}`, 'PRIMARY KEY (id) CLUSTERED, ', byRange, setup),
      layout(`hash-${mode}`, 'PRIMARY KEY (shop, id) CLUSTERED, ', ' PARTITION BY HASH (id) PARTITIONS 2', setup),
    ]
  }),
]

/** UTC times around both changes of daylight saving time in New York. 05:30 and 06:30 in November are both 01:30 there. */
const instants = [
  ...['03-14 06:59:59', '03-14 07:00:00', '07-01 04:00:00', '11-07 05:30:00', '11-07 05:45:00'],
  ...['11-07 06:15:00', '11-07 06:30:00', '11-07 07:00:00', '12-31 23:30:00'],
]

function timeZoneScript(zone: string): Script {
  return {
    name: `time-zone/${zone}`,
    statements: [
      'CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL, local DATETIME, KEY at (at))',
      `INSERT INTO t VALUES ${rowsOf(instants.length, (id) => `${id}, '2021-${instants[id]}', '2021-${instants[id]}'`)}`,
      "ALTER TABLE t ADD COLUMN added TIMESTAMP DEFAULT '2021-07-01 12:00:00'",
      `SET time_zone = '${zone}'`,
      'SELECT * FROM t',
      "SELECT id, at FROM t USE INDEX () WHERE at = '2021-11-07 01:30:00' OR at < '2021-03-14 03:00:00'",
      "SELECT id, at FROM t USE INDEX () WHERE at BETWEEN '2021-07-01' AND '2021-11-07 01:20:00'",
      "SELECT id FROM t USE INDEX () WHERE at IN ('2021-07-01 00:00:00', '2021-07-01 09:45:00', '2022-01-01 10:30:00')",
      "SELECT id, at FROM t USE INDEX (at) WHERE at > '2021-06-01' OR id = 0",
      'SELECT id FROM t USE INDEX () WHERE at < local',
      "SELECT id, added FROM t WHERE added < '2021-07-01 12:00:00'",
      'SELECT id, at FROM t USE INDEX () ORDER BY at, id LIMIT 5',
      'SELECT /*+ AGG_TO_COP() */ MIN(at), MAX(at), MAX(added) FROM t USE INDEX () WHERE id BETWEEN 3 AND 6',
    ],
  }
}

const others: readonly Script[] = [
  {
    name: 'unsigned-handle',
    statements: [
      'CREATE TABLE t (id BIGINT UNSIGNED PRIMARY KEY CLUSTERED, v INT, UNIQUE KEY v (v))',
      'INSERT INTO t VALUES (0, 1), (9223372036854775807, NULL), (9223372036854775808, 3), (18446744073709551615, 4)',
      'SELECT * FROM t USE INDEX () ORDER BY id DESC',
      'SELECT * FROM t USE INDEX (v) WHERE id > 5',
      'SELECT id FROM t USE INDEX () WHERE id > v',
      'SELECT /*+ AGG_TO_COP() */ SUM(id), MAX(id), MIN(id) FROM t USE INDEX (v)',
    ],
  },
  {
    name: 'expression-index',
    statements: [
      'CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(10), n INT AS (id * 2) VIRTUAL, m INT AS (id + 1) STORED, KEY e ((LOWER(s))), KEY n (n))',
      "INSERT INTO t (id, s) VALUES (1, 'Ab'), (2, 'aB'), (3, NULL), (4, 'c')",
      "SELECT * FROM t USE INDEX (e) WHERE LOWER(s) = 'ab'",
      'SELECT n FROM t USE INDEX (n) WHERE n > 2',
      'SELECT * FROM t USE INDEX () WHERE n > 2 AND m < 5',
      'ANALYZE TABLE t',
      'ADMIN CHECK TABLE t',
    ],
  },
  {
    name: 'schema-changes',
    statements: [
      'CREATE TABLE t (id INT PRIMARY KEY, a INT, b VARCHAR(5))',
      "INSERT INTO t VALUES (1, 10, 'x'), (2, NULL, 'y')",
      'ALTER TABLE t ADD COLUMN c INT NOT NULL DEFAULT 7',
      'ALTER TABLE t ALTER COLUMN c SET DEFAULT 8',
      'ALTER TABLE t ADD COLUMN d VARCHAR(5) NOT NULL FIRST',
      'ALTER TABLE t ADD COLUMN e DECIMAL(4,1)',
      'ALTER TABLE t DROP COLUMN b',
      "INSERT INTO t (id, d, e) VALUES (3, 'z', 1.5)",
      "SELECT * FROM t WHERE c = 7 AND d = '' AND e IS NULL",
      'SELECT /*+ AGG_TO_COP() */ c, COUNT(e), SUM(c) FROM t GROUP BY c',
      'ALTER TABLE t ADD UNIQUE INDEX c (c, id)',
      'SELECT c, id FROM t USE INDEX (c) ORDER BY c DESC, id DESC',
      'ADMIN CHECK TABLE t',
    ],
  },
  {
    // Row format 2 has wider offsets for a row of more than 64 KiB, and wider IDs beyond 255 columns.
    name: 'large-rows',
    statements: [
      `CREATE TABLE t (id INT PRIMARY KEY, ${Array.from({ length: 260 }, (_, n) => `c${n} INT`).join(', ')})`,
      'INSERT INTO t (id, c0, c259) VALUES (1, 5, 6), (2, NULL, -7)',
      'SELECT id, c0, c100, c259 FROM t WHERE c259 < 0 OR c0 = 5',
      'CREATE TABLE u (id INT PRIMARY KEY, body MEDIUMTEXT, n INT)',
      "INSERT INTO u VALUES (1, CONCAT(REPEAT('a', 70000), 'z'), 1), (2, 'b', 2)",
      "SELECT id, n FROM u WHERE body LIKE 'a%z'",
    ],
  },
  {
    name: 'sums-of-other-types',
    statements: [
      "CREATE TABLE t (s VARCHAR(9), d DATE, t TIME, y YEAR, e ENUM('7', 'b'), b BIT(9), j JSON)",
      "INSERT INTO t VALUES ('1.5x', '2020-01-02', '-01:02:03', 2001, '7', 257, '2.5'), (' 2', '1999-12-31', '10:00:00', 1901, 'b', 1, 'true'), ('x', NULL, NULL, NULL, NULL, NULL, '\"3\"')",
      ...[...'sdtyebj'].map((column) => `SELECT /*+ AGG_TO_COP() */ SUM(${column}), AVG(${column}) FROM t`),
    ],
  },
]

/** Scripts for the ways in which a table can be stored and read. */
export const tableScripts: readonly Script[] = [
  ...layouts,
  ...['UTC', '+05:45', '-11:00', 'America/New_York', 'Australia/Lord_Howe'].map(timeZoneScript),
  ...others,
]

import { createHash } from 'node:crypto';
import type { Situations } from '../../store/testing/situations.ts';
import type { TestedMysql } from './server.ts';

const range = (length: number): number[] => Array.from({ length }, (_, at) => at);
const hex = (bytes: readonly number[]): string => `x'${Buffer.from(bytes).toString('hex')}'`;
const ALL_BYTES = hex(range(256));
const NOISE = range(400).map((at) => createHash('sha256').update(`${at}`).digest());
const exponential = (numbers: number[]): string[] => numbers.filter(Number.isFinite).map((one) => one.toExponential());
const FLOATS = exponential(NOISE.map((bytes) => bytes.readFloatBE()));
const DOUBLES = exponential(NOISE.map((bytes) => bytes.readDoubleBE()));
const FRACTIONS = exponential(NOISE.map((bytes) => bytes.readInt32BE() / 3 ** (bytes.readUInt8(4) % 24)));
const INTEGERS = ['0', '-1', '-9223372036854775808', '18446744073709551615'];
const TEXTS = ["''", "' a '", "'NULL'", String.raw`'😀\0\n\r\Z\\''";--?'`];
const DATES = ["'0000-00-00'", "'2026-02-30'", "'2026-00-00'", "'1970-01-02'", "'9999-12-31 23:59:59.499999'"];
const RING = '(0 0, 0 1, 0.1 1e-300, 0 0)';
const SHAPES = {
  point: '(0.30000000000000004 2)',
  linestring: RING,
  polygon: `(${RING})`,
  multipoint: '(1 2, 3 4)',
  multilinestring: `(${RING})`,
  multipolygon: `((${RING}))`,
  geometrycollection: '(POINT(1 2))',
};

type Samples = readonly (readonly [types: readonly string[], values: readonly string[]])[];

const TYPES: Samples = [
  [['tiny', 'small', 'medium', '', 'big'].flatMap((size) => [`${size}int`, `${size}int unsigned`]), INTEGERS],
  [
    [
      'int(8) zerofill',
      'bit',
      'bit(13)',
      'bit(64)',
      `set(${range(64)
        .map((at) => `'${63 - at}'`)
        .join()})`,
    ],
    INTEGERS,
  ],
  [
    ['decimal(65,30)', 'decimal(65)'],
    [`${'9'.repeat(35)}.${'9'.repeat(30)}`, '-0.10', '8'.repeat(65)],
  ],
  [
    ['float', 'float unsigned', 'float(12,4)', 'double', 'double(30,10)', 'double(20,2)'],
    ['1234567.89', '16777217', '-0e0', '-1e-60', '5e-324', ...FLOATS, ...DOUBLES, ...FRACTIONS],
  ],
  [['date', 'datetime', 'datetime(6)', 'timestamp(6)'], DATES],
  [
    ['time', 'time(6)'],
    ["'-838:59:59'", "'-00:00:00.000001'"],
  ],
  [['year'], ['0', "'0'", '1901', '2155']],
  [['char(30)', 'varchar(30)', 'tinytext', 'text', 'mediumtext', 'longtext'], TEXTS],
  [
    ['binary(9)', 'varbinary(300)', 'tinyblob', 'blob', 'mediumblob', 'longblob'],
    [...TEXTS, ALL_BYTES],
  ],
  [
    ["enum('2', '', '1')", "enum('😀', '😁', 'it''s?') COLLATE utf8mb4_bin", "set('👍', 'b')"],
    ['0', '1', '2', '3'],
  ],
  [
    ['json'],
    [
      "'null'",
      `'{"b": [1.0, 18446744073709551615, "😀 1.10, "],  "a": {}}'`,
      `JSON_OBJECT('pr"ïce', 1.10, '', JSON_ARRAY(20.00, 12345678901234567890.123456789))`,
      `JSON_ARRAY(${[...DOUBLES, ...FRACTIONS].join()})`,
    ],
  ],
  [['geometry'], ["ST_GeomFromText('POINT(52.5 13.4)', 4326)"]],
  ...Object.entries(SHAPES).map(([type, text]) => [[type], [`ST_GeomFromText('${type}${text}')`]] as const),
];
const MARIADB_TYPES: Samples = [
  [['uuid'], ["'123e4567-e89b-12d3-a456-426655440000'"]],
  [['inet4'], ["'192.0.2.1'"]],
  [['inet6'], ["'2001:db8::ff00:4'"]],
  [['text COMPRESSED'], ["REPEAT('é', 999)"]],
];
const MYSQL_9_TYPES: Samples = [[['vector(2)'], ["STRING_TO_VECTOR('[1.2345678, -3e-20]')"]]];

const inCharsets = (names: string): string[] => names.split(' ').map((name) => `varchar(256) CHARSET ${name}`);
const CHARSETS: Samples = [
  [inCharsets('latin1 latin2 cp1250 cp1251 greek hebrew tis620 swe7 ascii'), [ALL_BYTES]],
  // The first two are one character in Unicode, and the third ends in the byte of a backslash.
  [inCharsets('cp932 sjis gbk big5'), ["x'8790'", "x'81e0'", "x'955c'", "x'b35c27'"]],
  [inCharsets('utf8mb3 ucs2 utf16 utf16le utf32 ujis euckr'), [...TEXTS, "'日本'"]],
];

/** One table for each entry, in which each column gets each value. The server makes of it what it can. */
const tablesWith = (prefix: string, samples: Samples): string =>
  samples
    .map(
      ([types, values], at) => `SET sql_mode = 'ALLOW_INVALID_DATES';
      CREATE TABLE ${prefix}${at} (${types.map((type, n) => `c${n} ${type} NULL`).join()});
      INSERT INTO ${prefix}${at} VALUES ${['NULL', ...values].map((one) => `(${types.map(() => one).join()})`).join()}`,
    )
    .join(';');

const BOTH = {
  'large values': {
    owner: `CREATE TABLE scan (id int PRIMARY KEY, a longblob, b longtext, c longtext CHARSET utf16, d json);
      INSERT INTO scan (id, a) VALUES (1, 'small'), (2, REPEAT(x'00', @@max_allowed_packet)), (4, 'small');
      INSERT INTO scan VALUES (3, REPEAT(${ALL_BYTES}, @@max_allowed_packet DIV 400),
        REPEAT('😀''', @@max_allowed_packet DIV 8), REPEAT('é😀', 99999), JSON_ARRAY(1.10, REPEAT('é"', 99999)))`,
  },
  counters: {
    owner: `SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO'; CREATE TABLE ticket (id int AUTO_INCREMENT PRIMARY KEY);
      INSERT INTO ticket VALUES (-1), (0), (7), (90); DELETE FROM ticket WHERE id = 90`,
    damage: 'INSERT INTO ticket VALUES ()',
  },
  'values that break a rule': {
    owner: `SET sql_mode = '', foreign_key_checks = 0 /*M! , check_constraint_checks = 0 */;
      CREATE TABLE orphan (ticket int, size enum('s') NOT NULL, day date NOT NULL DEFAULT '0000-00-00',
        FOREIGN KEY (ticket) REFERENCES ticket (id) ON DELETE CASCADE, CHECK (ticket < 9) /*!80016 NOT ENFORCED */);
      INSERT INTO orphan (ticket, size) VALUES (404, 'xl')`,
  },
  'time zones': {
    owner: `SET time_zone = '+05:45'; CREATE TABLE moment (at timestamp NOT NULL DEFAULT '2026-03-29 02:30:00',
        local datetime, changed timestamp(6) NOT NULL DEFAULT NOW(6) ON UPDATE NOW(6));
      INSERT INTO moment (at, local) VALUES ('2026-10-25 06:15:00', at), ('2026-10-25 07:15:00', at)`,
  },
  'character sets': { owner: tablesWith('charset', CHARSETS) },
  'generated columns': {
    owner: `CREATE TABLE box (n float, secret int INVISIBLE, twice double AS (n * 2) STORED, half float AS (n / 2),
        KEY (half)); INSERT INTO box (n, secret) VALUES (1.2345678, 4)`,
  },
  defaults: {
    owner: `CREATE TABLE \`pre set?ö\` (rate float DEFAULT 1.2345678, face varchar(9) DEFAULT 'a😀' COMMENT 'why?',
        mood enum('😀', '😁') COLLATE utf8mb4_bin DEFAULT '😁', raw binary(2) DEFAULT x'ff27',
        old char(3) CHARSET latin1 DEFAULT 'é?', note text DEFAULT ('😀?'), plain int COMMENT ' DEFAULT ''?''');
      INSERT INTO \`pre set?ö\` VALUES ()`,
  },
  triggers: {
    owner: `CREATE TABLE stock (n int, note text); INSERT INTO stock VALUES (3, '');
      CREATE TRIGGER a BEFORE INSERT ON stock FOR EACH ROW SET NEW.n = NEW.n + 1, NEW.note = '😀';
      SET sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES';
      CREATE TRIGGER z BEFORE INSERT ON "stock" FOR EACH ROW PRECEDES a SET NEW.note = '\\'`,
    damage: 'DROP TRIGGER z; INSERT INTO stock VALUES (1, NULL)',
  },
  'views and routines': {
    owner: `CREATE FUNCTION smile() RETURNS text DETERMINISTIC RETURN '😀;;';
      CREATE VIEW z_low AS SELECT n FROM stock WHERE n < 9;
      CREATE VIEW a_high AS SELECT n FROM z_low WHERE n > 1 WITH CHECK OPTION;
      CREATE VIEW derived AS SELECT shop.smile() AS face, '😀' AS own, n FROM (SELECT n FROM shop.stock) inside;
      CREATE TABLE shop (stock int); CREATE VIEW namesake AS SELECT shop.stock FROM shop, information_schema.ENGINES;
      SET NAMES latin1; CREATE VIEW western AS SELECT 'é' AS e; CREATE PROCEDURE café() SELECT 'é';
      CREATE TRIGGER café AFTER DELETE ON shop FOR EACH ROW DO 'é';
      CREATE EVENT café ON SCHEDULE AT '2037-01-01' COMMENT 'é' DO DO 'é'`,
    damage: 'DROP FUNCTION smile; ALTER VIEW z_low AS SELECT 1 AS m; CREATE PROCEDURE later() SELECT 1',
  },
  events: {
    owner: `SET time_zone = '+09:00', sql_mode = 'ANSI_QUOTES';
      CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM "stock" WHERE note = 'é';
      CREATE EVENT once ON SCHEDULE AT '2037-01-01' DO DO 1;
      CREATE EVENT off ON SCHEDULE EVERY 1 SECOND DISABLE DO DELETE FROM stock;
      CREATE EVENT copied ON SCHEDULE EVERY 1 SECOND DISABLE ON SLAVE DO DELETE FROM stock`,
    damage: 'DROP EVENT nightly; CREATE EVENT later ON SCHEDULE EVERY 1 SECOND DO DELETE FROM stock',
  },
  'broken objects': {
    owner: `CREATE TABLE sale (id int, total int); INSERT INTO sale VALUES (1, 5);
      CREATE VIEW report AS SELECT SUM(total) AS sum FROM sale; CREATE VIEW on_report AS SELECT * FROM report;
      CREATE TRIGGER round BEFORE UPDATE ON sale FOR EACH ROW SET NEW.total = OLD.total;
      ALTER TABLE sale RENAME COLUMN total TO amount`,
    damage: 'ALTER VIEW report AS SELECT SUM(amount) AS sum FROM sale; DROP TRIGGER round',
  },
  partitions: {
    owner: `CREATE TABLE visit (n int) PARTITION BY RANGE (n)
        (PARTITION low VALUES LESS THAN (9), PARTITION high VALUES LESS THAN MAXVALUE);
      INSERT INTO visit VALUES (1), (1), (10)`,
    damage: 'ALTER TABLE visit DROP PARTITION low',
  },
  engines: {
    owner: `CREATE TABLE page (body text, FULLTEXT (body)) ENGINE = MyISAM; INSERT INTO page VALUES ('words');
      CREATE TABLE cache ENGINE = MEMORY SELECT 1 AS n`,
    damage: 'ALTER TABLE page ENGINE = InnoDB',
  },
  grants: { superuser: 'CREATE USER reports; GRANT SELECT (n) ON stock TO reports' },
  'database settings': {
    owner: 'ALTER DATABASE COLLATE utf8mb4_swedish_ci',
    damage: 'ALTER DATABASE COLLATE latin1_bin',
  },
};

const OF_MARIADB = {
  sequences: {
    owner: `CREATE SEQUENCE z_number START WITH 5 NOCACHE; CREATE TABLE invoice (n int DEFAULT nextval(z_number));
      INSERT INTO invoice VALUES (), ()`,
    damage: 'ALTER SEQUENCE z_number RESTART',
  },
  history: {
    owner: `CREATE TABLE price (id int PRIMARY KEY, cents int) WITH SYSTEM VERSIONING;
      CREATE TABLE rent (cents int, since timestamp(6) AS ROW START, till timestamp(6) AS ROW END,
        PERIOD FOR SYSTEM_TIME (since, till)) WITH SYSTEM VERSIONING;
      INSERT INTO price VALUES (1, 1), (2, 2); UPDATE price SET cents = 3; DELETE FROM price WHERE id = 2;
      INSERT INTO rent (cents) VALUES (1); UPDATE rent SET cents = 2`,
  },
  packages: {
    owner: `SET sql_mode = ORACLE;\nDELIMITER //\nCREATE PACKAGE tax AS FUNCTION rate RETURN int; END//
      CREATE PACKAGE BODY tax AS FUNCTION rate RETURN int AS BEGIN RETURN 19; END; END//\nDELIMITER ;`,
  },
};

/** An audit trigger puts a row's columns into JSON like this. */
const TYPED = ['day', 'span', 'at', 'stamp', 'price', 'whole', 'id', 'big', 'raw', 'ratio', 'CONCAT(day)'];
const insertAlone = (value: string): string =>
  `INSERT INTO audit (v) SELECT JSON_EXTRACT(JSON_ARRAY(${value}), '$[0]') FROM typed`;
const OF_MYSQL = {
  'SQL values in JSON': {
    owner: `SET sql_mode = 'ALLOW_INVALID_DATES';
      CREATE TABLE typed (day date, span time(3), at datetime(6), stamp timestamp(2) NULL, price decimal(8,1),
        whole decimal(30), id int unsigned, big bigint, raw varbinary(300), ratio double);
      INSERT INTO typed VALUES (); INSERT INTO typed VALUES (0, 0, 0, 0, 0, 0, 0, 4294967295, '', 0),
        ('2026-02-30', '-23:59:00.5', '2026-00-00', '2026-03-29 02:30:00.25', 1.5, 7, 3, 4294967296,
          ${ALL_BYTES}, 1.5);
      CREATE TABLE audit (n json, v json);
      ${TYPED.map(insertAlone).join(';')};
      INSERT INTO audit SELECT JSON_ARRAY(JSON_ARRAY(JSON_ARRAY(${TYPED.join()}), id), JSON_ARRAY(day), price),
        JSON_OBJECT('10', day, 'b', JSON_OBJECT('*', JSON_OBJECT('', at), 'é": [', id), '9', ratio, 'none', NULL,
          'list', JSON_ARRAY(JSON_OBJECT(), JSON_OBJECT('\\\\', price, '\\n', span))) FROM typed`,
  },
};

/** The situations that the store's contract tests in the database `shop`. */
export function mysqlSituations({ product, major }: TestedMysql): Situations {
  const own = product === 'MariaDB' ? MARIADB_TYPES : major >= 9 ? MYSQL_9_TYPES : [];
  return {
    types: { owner: tablesWith('type', [...TYPES, ...own]) },
    ...BOTH,
    ...(product === 'MariaDB' ? OF_MARIADB : OF_MYSQL),
  };
}

import type { Workspace } from '../real-apps/app.ts';

export interface Column {
  readonly name: string;
  readonly type: 'text' | 'integer' | `varchar(${number})`;
  /** What the program inserts. It always reads the column. */
  readonly value: string | number | null;
}

/** The table as a version of the program knows it. It also has `id`, and `key` for what a client sends. */
export interface Table {
  readonly name: string;
  readonly columns: readonly Column[];
}

export interface Version {
  readonly change: string;
  /** Idunn must stop the version before first. */
  readonly breaks?: true;
  /** The migration, as SQL and as an operation of Django. */
  readonly migration?: { readonly sql: string; readonly django: string };
  readonly table?: (before: Table) => Table;
  /** The proof tries a rollback from this version. The quick proof has only these versions, and the first. */
  readonly rollsBack?: true;
}

/** An app with `POST /notes?id=KEY`, `GET /notes` for all keys, and its version number at `/`. */
export interface PostgresApp {
  readonly needs: string;
  /** Writes what all versions share, with nothing for the deployment. */
  generate(workspace: Workspace): Promise<void>;
  write(workspace: Workspace, number: number, table: Table, migration: Version['migration']): Promise<void>;
}

const adding = (column: Column) => (table: Table) => ({ ...table, columns: [...table.columns, column] });
const changing = (name: string, change: Partial<Column> | null) => (table: Table) => ({
  ...table,
  columns: table.columns.flatMap((one) => (one.name !== name ? one : change === null ? [] : { ...one, ...change })),
});

export const FIRST_TABLE: Table = {
  name: 'note',
  columns: [
    { name: 'author', type: 'varchar(20)', value: 'me' },
    { name: 'body', type: 'text', value: null },
    { name: 'total', type: 'integer', value: 1 },
  ],
};

export const FIRST: Version = {
  change: 'first version',
  migration: {
    sql:
      'CREATE TABLE note (id bigserial PRIMARY KEY, key text NOT NULL, author varchar(20) NOT NULL, body text, ' +
      'total integer NOT NULL)',
    django:
      "CreateModel('Note', [('id', BigAutoField(primary_key=True)), ('key', TextField()), " +
      "('author', CharField(max_length=20)), ('body', TextField(null=True)), ('total', IntegerField())], " +
      "options={'db_table': 'note'})",
  },
};

export const VERSIONS: readonly Version[] = [
  { change: 'no migration' },
  {
    change: 'nullable column',
    migration: { sql: 'ALTER TABLE note ADD title text', django: "AddField('Note', 'title', TextField(null=True))" },
    table: adding({ name: 'title', type: 'text', value: 'new' }),
    rollsBack: true,
  },
  {
    change: 'column with a default in the database',
    migration: {
      sql: 'ALTER TABLE note ADD stars integer NOT NULL DEFAULT 0',
      django: "AddField('Note', 'stars', IntegerField(db_default=0))",
    },
    table: adding({ name: 'stars', type: 'integer', value: 5 }),
  },
  {
    change: 'new table',
    migration: {
      sql: 'CREATE TABLE tag (id bigserial PRIMARY KEY)',
      django: "CreateModel('Tag', [('id', BigAutoField(primary_key=True))])",
    },
  },
  {
    change: 'index',
    migration: {
      sql: 'CREATE INDEX by_total ON note (total)',
      django: "AddIndex('Note', Index(fields=['total'], name='by_total'))",
    },
  },
  {
    change: 'longer varchar',
    breaks: true,
    migration: {
      sql: 'ALTER TABLE note ALTER author TYPE varchar(80)',
      django: "AlterField('Note', 'author', CharField(max_length=80))",
    },
    table: changing('author', { type: 'varchar(80)', value: 'an author with a much longer name' }),
  },
  {
    change: 'rewritten values',
    migration: { sql: 'UPDATE note SET total = 2', django: "RunSQL('UPDATE note SET total = 2')" },
  },
  {
    change: 'required column',
    breaks: true,
    migration: {
      sql: 'ALTER TABLE note ADD weight integer NOT NULL DEFAULT 0; ALTER TABLE note ALTER weight DROP DEFAULT',
      django: "AddField('Note', 'weight', IntegerField(default=0))",
    },
    table: adding({ name: 'weight', type: 'integer', value: 3 }),
  },
  {
    change: 'renamed column',
    breaks: true,
    migration: { sql: 'ALTER TABLE note RENAME author TO writer', django: "RenameField('Note', 'author', 'writer')" },
    table: changing('author', { name: 'writer' }),
    rollsBack: true,
  },
  {
    change: 'dropped column',
    breaks: true,
    migration: { sql: 'ALTER TABLE note DROP title', django: "RemoveField('Note', 'title')" },
    table: changing('title', null),
  },
  {
    change: 'not null',
    breaks: true,
    migration: {
      sql: "UPDATE note SET body = ''; ALTER TABLE note ALTER body SET NOT NULL",
      django: "AlterField('Note', 'body', TextField(default=''))",
    },
    table: changing('body', { value: 'some' }),
  },
  {
    change: 'integer to text',
    breaks: true,
    migration: { sql: 'ALTER TABLE note ALTER total TYPE text', django: "AlterField('Note', 'total', TextField())" },
    table: changing('total', { type: 'text', value: 'many' }),
  },
  {
    change: 'unique',
    breaks: true,
    migration: {
      sql: 'ALTER TABLE note ADD UNIQUE (key)',
      django: "AlterField('Note', 'key', TextField(unique=True))",
    },
  },
  {
    change: 'renamed table',
    breaks: true,
    migration: { sql: 'ALTER TABLE note RENAME TO memo', django: "AlterModelTable('Note', 'memo')" },
    table: (table) => ({ ...table, name: 'memo' }),
  },
];

export const fourDigits = (number: number): string => String(number).padStart(4, '0');

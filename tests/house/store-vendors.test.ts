import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Repository, readRepository, repositoryOf, type SourceFile } from './lib/repository.ts';

const VENDOR = '(?:postgres|mysql|mariadb|redis|valkey)';
const QUESTION = new RegExp(
  [
    String.raw`(?<=[\w)\]?])\.${VENDOR}(?![\w(-])`,
    String.raw`(?:[!=]== |case |\b(?:is|isNot|includes|startsWith)\(|[\w.]\[)'${VENDOR}'(?!,)`,
    `'${VENDOR}' (?:in|[!=]==) `,
    String.raw`\{[^{}()]*\b${VENDOR}\b(?: ?[,:=][^{}()]*| )\}(?: =|: [A-Z])`,
    String.raw`\b(?:is|has|uses)(?:Postgres|Mysql|Mariadb|Redis|Valkey)\b`,
  ].join('|'),
);
/** A vendor's own folders, and `init`, which recognizes vendors in other people's code. */
const MAY_ASK = new RegExp(`/(?:${VENDOR}|init|simulator)/`);

/** The code without comments and strings, but for the strings that are a vendor's name. */
const withVendors = ({ code, literals }: SourceFile): string =>
  literals
    .filter(({ text }) => new RegExp(`^${VENDOR}$`).test(text))
    .reduce((all, { at, text }) => all.slice(0, at + 1) + text + all.slice(at + 1 + text.length), code);

/** The product files that ask for a database server by name. */
function asking({ files }: Repository): readonly string[] {
  return [...files.values()]
    .filter(({ path, role, text }) => role === 'product' && !MAY_ASK.test(path) && new RegExp(VENDOR, 'i').test(text))
    .filter((file) => QUESTION.test(withVendors(file)))
    .map(({ path }) => path.replace(/^packages\/(\w+)\/src/, '$1'))
    .toSorted();
}

/** The files that may stay, by their reason. This list only shrinks: ask `traitsOf`, `SERVERS` or the `StorePort`. */
const ALLOWED: Readonly<Record<string, readonly string[]>> = {
  'turns the vendor into traits or a port': ['host/stores.ts', 'config/plan/server-store.ts', 'schemas/plan/traits.ts'],
  'does on the page what `init` does, or rewrites what it wrote': [
    'daemon/apps/new-service/examine.ts',
    'daemon/apps/variables/own-database.ts',
  ],
  'reads a format of a package that stands alone': ['ladder/places/data.ts', 'workload/launch/document.ts'],
};

test('a trait or the store’s port decides, never the name of a database server', () => {
  assert.deepEqual(asking(readRepository()), Object.values(ALLOWED).flat().toSorted());
});

test('no list or union repeats the kinds of the table of servers', () => {
  const list = new RegExp(String.raw`'postgres'\s*[,|]\s*'(?!postgres)${VENDOR}'`);
  const repeating = [...readRepository().files.values()]
    .filter(({ role, text }) => role === 'product' && list.test(text))
    .map(({ path }) => path);
  assert.deepEqual(repeating, []);
});

test('backups, migrations and the port itself import nothing from a vendor’s folder', () => {
  const inVendor = new RegExp(`/${VENDOR}(?:/|$)`);
  const reaching = [...readRepository().files.values()]
    .filter(
      ({ path, role }) =>
        role === 'product' &&
        /^packages\/(?:stores(?!\/src\/index)|drivers\/src\/runtime\/rehearsal\/migrate)\//.test(path) &&
        !inVendor.test(path),
    )
    .filter(({ imports }) =>
      imports.some(({ specifier, clause }) =>
        specifier === '@idunn/stores' ? new RegExp(VENDOR, 'i').test(clause) : inVendor.test(specifier),
      ),
    );
  assert.deepEqual(
    reaching.map(({ path }) => path),
    [],
  );
});

test('the rule sees each way to ask for a vendor, and lets comments, lists and its own folder pass', () => {
  const asks = [
    'state?.postgres',
    "state['mysql']",
    "kind !== 'postgres'",
    "switch (kind) { case 'redis': }",
    "'postgres' in proposal",
    'const { id, postgres } = state',
    'const f = ({ postgres: server }: State) => server',
    'isPostgres(state)',
  ].map((text, at) => [`packages/host/src/${at}.ts`, text] as const);
  const passes = [
    ['packages/host/src/b.ts', "z.enum(['files', 'postgres']); 'idunn.postgres-check/v1'; // state.postgres"],
    ['packages/host/src/postgres/c.ts', 'state.postgres'],
  ] as const;
  const found = asking(repositoryOf(new Map([...asks, ...passes])));
  assert.deepEqual(
    found,
    asks.map((_, at) => `host/${at}.ts`),
  );
});

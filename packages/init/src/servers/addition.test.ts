import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'smol-toml';
import type { Facts } from '../facts.ts';
import { type AdditionOrder, addition, chooseServer } from './addition.ts';
import { declaredServers, serverVariables } from './variables.ts';

const BINDING = 'target = "shop"\n\n# mine\n[environment]\nPORT = "{endpoint-port}"\n';
const RECIPE = 'target = "shop"\n\n[service]\nrequired_environment = ["PORT"]\n';

const factsOf = (files: Readonly<Record<string, string>>): Facts => ({
  repository: '/srv/app',
  prefix: '',
  commit: '0'.repeat(40),
  ref: 'refs/heads/main',
  remote: null,
  tracked: Object.keys(files),
  untracked: [],
  programs: {},
  network: [],
  controlGroups: true,
  texts: Object.entries(files).map(([path, text]) => ({ path, text })),
});

/** Adds a server as the command does, and returns the order that a second run would get. */
function add(more: Partial<AdditionOrder>) {
  const order: AdditionOrder = {
    app: 'shop',
    kind: 'redis',
    secrets: [],
    variables: [],
    replace: false,
    running: [],
    isUnused: () => false,
    dataIn: () => null,
    bindings: new Map([['shop', BINDING]]),
    tree: { recipe: RECIPE },
    ...more,
  };
  const chosen = chooseServer(order);
  if (!chosen.ok) throw new Error(`${chosen.refusal.reason} ${chosen.refusal.remedy}`);
  const { target, text, moved } = chosen.value;
  const files = addition(order, { ...order, ...chosen.value, stateRoot: `/srv/${target}`, port: 7_000 }, '/srv/shop');
  if (!files.ok) throw new Error(files.refusal.reason);
  const { binding, recipe, server } = files.value;
  const bindings = new Map([...order.bindings, ['shop', binding], [target, text ?? server]]);
  const tree = order.tree && { ...order.tree, recipe: recipe ?? '' };
  return { ...files.value, target, moved, again: { kind: order.kind, bindings, tree } };
}

test('Redis needs no change of the recipe, and each variable keeps its database', () => {
  const facts = factsOf({ 'app.py': 'os.environ.get("CELERY_BROKER_URL", "redis://localhost:6379/1")' });
  const { binding, recipe, variables } = add({
    tree: { recipe: RECIPE, found: serverVariables(facts, 'redis', 'redis') },
  });
  assert.equal(recipe, RECIPE);
  assert.deepEqual(variables, ['CELERY_BROKER_URL']);
  assert.match(binding, /# mine\n[^]*CELERY_BROKER_URL = "redis:\/\/:\{dependency-secret:redis\}@.*\/1"/);
});

test('a database gets a store with a free id, and a second run changes nothing', () => {
  const recipe = `${RECIPE}\n[[state.store]]\nid = "db"\nkind = "sqlite"\npath = "a.db"\n`;
  for (const kind of ['postgres', 'mariadb', 'redis'] as const) {
    const first = add({ kind, tree: { recipe } });
    assert.deepEqual(add(first.again).again, first.again);
    if (kind !== 'redis') assert.match(first.binding, new RegExp(`DATABASE_URL = "\\{state-url:${kind}\\}"`));
  }
});

test('the recipe of an image is edited in its binding', () => {
  const image = `[source]\nimage = "wiki"\n[source.fallback]\nrecipe = '''\n[service]\nport = 80\n'''\n`;
  const { binding } = add({ kind: 'mysql', tree: null, variables: ['DB_HOST'], bindings: new Map([['shop', image]]) });
  assert.match(binding, /'''\n\[service\][^']*kind = "mysql"\n'''/);
  assert.partialDeepStrictEqual(parse(binding), { environment: { DB_HOST: '{state-host:db}' } });
});

test('an app keeps the server that it has, unless it is replaced', () => {
  const bindings = new Map([['shop', `${BINDING}REDIS_URL = { secret = "REDIS_URL" }\n`]]);
  assert.throws(() => add({ bindings }), /has a server already, in the variable REDIS_URL/);
  assert.throws(() => add({ kind: 'postgres', secrets: ['postgres'] }), /in the secret postgres/);
  assert.throws(() => add({ ...add({ kind: 'postgres' }).again, kind: 'mysql' }), /has a PostgreSQL store/);
  assert.match(add({ bindings, replace: true }).binding, /REDIS_URL = "redis:/);
});

test('a minor version changes the server, and a major one needs another directory', () => {
  const { again } = add({ kind: 'postgres', version: '17' });
  assert.match(add({ ...again, version: '17.10' }).again.bindings.get('shop-postgres') ?? '', /"postgres:17.10"/);
  assert.throws(() => add({ ...again, version: '18' }), /must not start.*--replace/);
  assert.throws(() => add({ ...again, version: '18', replace: true, running: ['shop'] }), /still runs.*down shop/);
  const shared = new Map([...again.bindings, ['blog', '[secret.postgres]\nserver = "shop-postgres"\n']]);
  const move = { ...again, bindings: shared, version: '18', replace: true };
  assert.throws(() => add({ ...move, running: ['blog'] }), /blog still runs/);
  assert.deepEqual(add(move).moved?.owners, ['shop', 'blog']);
  const { bindings } = add({ ...again, version: '18', replace: true }).again;
  assert.match(bindings.get('shop-postgres') ?? '', /"postgres:18"[^]*root = "\/srv\/shop-postgres-18"/);
});

test('a server that has never run takes any version and port, in its own directory', () => {
  const { again } = add({ version: '99' });
  const { bindings } = add({ ...again, version: '8.8', port: 7_001, isUnused: () => true }).again;
  assert.partialDeepStrictEqual(parse(bindings.get('shop-redis') ?? ''), {
    source: { server: 'redis:8.8' },
    state: { root: '/srv/shop-redis' },
    route: { listen: { host: '127.0.0.1', port: 7_001 } },
  });
});

test('--port and --replace are refused where they would do nothing', () => {
  const { again } = add({});
  assert.deepEqual(add({ ...again, port: 7_000 }).again, again);
  assert.throws(() => add({ ...again, port: 7_001 }), /keeps its port 7000/);
  assert.throws(() => add({ ...again, port: 7_001, version: '7', replace: true }), /keeps its port 7000/);
  assert.throws(() => add({ ...again, replace: true }), /would keep its data/);
  assert.throws(() => add({ ...again, replace: true, version: '8.8' }), /would keep its data/);
  assert.deepEqual(add({ ...again, replace: true, isUnused: () => true }).again, again);
});

test('a server is proposed for a driver together with a variable', () => {
  const kinds = (requirements: string, source: string) =>
    declaredServers(factsOf({ 'requirements.txt': requirements, 'app.py': source }), { stores: [] }).map(
      ({ kind }) => kind,
    );
  const source = 'os.environ["REDIS_URL"]\nos.environ["MYSQL_HOST"]';
  assert.deepEqual(kinds('redis\npymysql', source), ['mysql', 'redis']);
  assert.deepEqual(kinds('redis\npymysql', ''), []);
  assert.deepEqual(kinds('flask', source), []);
});

const onSqlite = (value: string, store = 'kind = "sqlite"\npath = "app.db"') => ({
  bindings: new Map([['shop', `${BINDING}DATABASE_URL = ${value}\n\n[state]\nroot = "/srv/shop"\n`]]),
  tree: { recipe: `${RECIPE}\n[state]\nschema = "shop/1"\n\n[[state.store]]\nid = "data"\n${store}\n` },
});
const SQLITE_URL = '"sqlite:///{state-path:data}"';

test('a database server takes the place of a SQLite file without data', () => {
  const apps = [
    onSqlite(SQLITE_URL),
    onSqlite('{ slot = "state-path:data" }'),
    onSqlite('"file:{state-path:data}?mode=rwc"'),
    onSqlite('"sqlite3:db/app.db"', 'kind = "sqlite"\npath = "app.db"\nmount = "db/app.db"'),
  ];
  for (const app of apps) {
    for (const kind of ['postgres', 'mysql', 'mariadb'] as const) {
      const { recipe, binding, notes, again } = add({ ...app, kind });
      assert.doesNotMatch(`${recipe}${binding}`, /sqlite|state-path/);
      assert.match(notes.join(), /app\.db has no data/);
      assert.deepEqual(add(again).again, again);
    }
  }
});

test('a SQLite file with data is left only with --replace, and stays a store', () => {
  const order = { ...onSqlite(SQLITE_URL), kind: 'postgres', dataIn: () => 'has rows in notes' } as const;
  assert.throws(() => add(order), /uses the SQLite file app\.db, which has rows in notes/);
  assert.match(add({ ...order, replace: true }).recipe ?? '', /kind = "sqlite"[^]*kind = "postgres"/);
  for (const unseen of [
    { ...order, tree: null },
    { ...order, ...onSqlite('"sqlite:////var/own.db"') },
  ])
    assert.throws(() => add(unseen), /cannot see whether that has data/);
});

test('a store stays if it holds more than that file, or another variable names it', () => {
  const directory = onSqlite('"file:/data/app.db"', 'kind = "files"\npath = "kept"\nmount = "/data"');
  assert.throws(() => add({ ...directory, kind: 'mysql', dataIn: () => 'has rows' }), /file kept\/app\.db/);
  for (const app of [directory, onSqlite(`${SQLITE_URL}\nCACHE_URL = ${SQLITE_URL}`)])
    assert.match(add({ ...app, kind: 'mysql' }).recipe ?? '', /id = "data"/);
});

test('a first database beside files may be migrated, by a shell too, and only with an undo', () => {
  const recipe = `${RECIPE}\n[release_command]\ninterpreter = "sh"\n`;
  const bindingWith = (lines: string, tree: AdditionOrder['tree']) => {
    const bindings = new Map([['shop', `${BINDING}\n[state]\nroot = "/srv/shop"\n${lines}`]]);
    return add({ kind: 'mysql', bindings, tree }).binding;
  };
  const granted = bindingWith('', { recipe, found: {} });
  assert.match(granted, /require_undo = true\n[^]*transition = "migrate"\n[^]*\[interpreter\.sh\]/);
  assert.match(bindingWith('require_undo = false\n', { recipe, found: {} }), /require_undo = false/);
  assert.doesNotMatch(bindingWith('', { recipe }), /transition|interpreter/, 'I11: a commit grants nothing');
});

test('a queue’s own worker command gets the Redis and the database of the app', () => {
  const files = { 'requirements.txt': 'rq==2.0', 'app.py': 'os.environ.get("JOBS_URL", "redis://localhost/2")' };
  const found = serverVariables(factsOf(files), 'redis', 'redis');
  assert.deepEqual(Object.keys(found), ['JOBS_URL', 'RQ_REDIS_URL']);
  assert.equal(found['RQ_REDIS_URL'], found['JOBS_URL']);
});

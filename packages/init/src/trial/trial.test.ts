import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ObservedWrite, TrialObservation } from '@idunn/schemas';
import { answered, declined } from '@idunn/schemas/answer';
import { parse } from 'smol-toml';
import { patchedBinding, patchedRecipe } from './patch.ts';
import { runTrial } from './trial.ts';

const RECIPE = `target = "shop"

[service]
# Mine.
path = "server.js"
interpreter = "node"
required_environment = ["PORT"]

[health]
kind = "http"
path = "/"
status = [200, 404]

# No [state]: nothing that it writes is kept.
`;
const BINDING = '[environment]\nPORT = { slot = "endpoint-port" }\n\n[workload]\nuser = "a"\nalternate_user = "b"\n';
const plain = (text: string) => JSON.parse(JSON.stringify(parse(text)));

interface Behaviour {
  crash?: string;
  port?: number;
  log?: string;
  settings?: object;
  writes?: Partial<ObservedWrite>[];
  pages?: Record<string, number>;
  otherPages?: number;
  dials?: number[];
  standIns?: string[];
}
type App = (variables: Record<string, unknown>, recipe: ReturnType<typeof plain>) => Behaviour | 'refused';

async function tried(app: App, files: Record<string, string> = {}, recipe = RECIPE) {
  const texts = Object.entries({ 'server.js': '', ...files }).map(([path, text]) => ({ path, text }));
  const result = await runTrial(recipe, { texts, tracked: texts.map(({ path }) => path) }, async (request) => {
    const parsed = plain(request.recipe);
    const does = app(request.variables ?? {}, parsed);
    if (does === 'refused') return declined('recipe-invalid', 'It overlaps.', 'Correct it.');
    const { crash, port = 4000, log = '', writes = [], pages = { '/': 200 }, otherPages = 404, dials = [] } = does;
    const page = (kind: TrialObservation['pages'][number]['kind'], path: string) => {
      return { kind, path, status: pages[path] ?? otherPages, contentType: 'text/html', location: null, body: null };
    };
    const run = { kind: 'service', name: 'main', end: 'running', exitCode: null, signal: null, output: log } as const;
    const output = `idunn-settings ${JSON.stringify(does.settings)}`;
    const asked = (request.paths ?? []).map((path) => page('asked', path));
    return answered<TrialObservation>({
      schema: 'idunn.observation/v1',
      target: 'shop',
      commit: 'c0ffee',
      runs: [
        crash === undefined ? run : { ...run, end: 'exited', exitCode: 1, output: crash },
        ...(request.commands ?? []).map(({ name }) => ({ ...run, kind: 'command' as const, name, output })),
      ],
      placeholders: does.standIns ?? [],
      givenPort: 4000,
      askedPort: crash === undefined ? port : null,
      listening: crash === undefined ? [{ address: '127.0.0.1', port }] : [],
      written: writes.map((one) => ({
        place: 'release',
        store: null,
        path: '',
        kind: 'file',
        bytes: 1,
        existed: false,
        ...one,
      })),
      lookedUp: [],
      dialled: dials.map((one) => ({ port: one, during: 'main' })),
      pages: crash ? [] : [page('health', parsed.health.path), ...asked, page('unknown', '/x'), page('root', '/')],
      unseen: [],
    });
  });
  assert.ok(result.ok);
  const { corrections, findings } = result.value;
  const text = patchedRecipe(recipe, corrections);
  const open = findings.filter(({ kind }) => kind !== 'seen').map(({ id }) => id);
  const binding = plain(patchedBinding(BINDING, corrections, '/srv/shop'));
  return {
    ...result.value,
    asked: result.value.asked.map(({ name }) => name),
    open,
    text,
    recipe: plain(text),
    binding,
  };
}

test('an app that works needs one start and no patch', async () => {
  const { starts, text, open } = await tried(() => ({}));
  assert.deepEqual([starts, text, open], [1, RECIPE, []]);
});

test('only the variable that moves the port is kept, and a port that nothing moves is granted', async () => {
  const source = "const mail = env('SMTP_PORT', 8080);\nconst address = env('LISTEN_ADDR', ':8080');";
  const { binding, open } = await tried((given) => ('LISTEN_ADDR' in given ? {} : { port: 8080 }), { 'a.js': source });
  assert.deepEqual(Object.keys(binding.environment), ['PORT', 'LISTEN_ADDR']);
  assert.deepEqual([binding.environment.LISTEN_ADDR, open], ['{endpoint-host}:{endpoint-port}', []]);
  const fixed = await tried(() => ({ port: 8080 }), { 'a.js': source });
  assert.deepEqual([fixed.text, fixed.findings[0]?.kind], [RECIPE, 'question']);
  assert.deepEqual(fixed.binding.endpoint, { from_port: 8080, to_port: 8080 });
  assert.equal(fixed.binding.rollout.strategy, 'stop-then-start');
});

test('variables that an app names one by one end in one list, and a signing key is generated', async () => {
  const { asked, binding, recipe } = await tried((given) => {
    const name = ['JWT_SECRET', 'STRIPE_SECRET', 'MAIL_URL'].find((one) => !(one in given));
    return name === undefined
      ? {}
      : { crash: name === 'MAIL_URL' ? `could not find '${name}'` : `Error: ${name} is required` };
  });
  assert.deepEqual(asked, ['STRIPE_SECRET', 'MAIL_URL']);
  assert.deepEqual(binding.secret, { JWT_SECRET: { generate: true } });
  assert.deepEqual(recipe.service.required_environment, ['PORT', 'JWT_SECRET', ...asked]);
});

test('of two variables that an error offers, only the first is asked for', async () => {
  for (const crash of ['PS_LOGIN or PS_LOGIN_FILE must be set', 'Please set "PS_LOGIN", or "PS_HASH"']) {
    const { asked, open } = await tried((given) => ('PS_LOGIN' in given ? {} : { crash }));
    assert.deepEqual([asked, open], [['PS_LOGIN'], []]);
  }
});

test('a name in an error is not asked for if a value changes nothing', async () => {
  const { asked, open } = await tried(() => ({ crash: 'Error: table USER_ROLES is missing' }));
  assert.deepEqual([asked, open], [[], ['service main']]);
});

test('sibling directories that the app makes are one store, and two of one name are two', async () => {
  const paths = ['dbs/_users/LOG', 'dbs/users/LOG', 'dbs/uploads/a.png', 'a/uploads/x.png', 'b/uploads/y.png'];
  const { recipe, open } = await tried(() => ({ writes: paths.map((path) => ({ path })) }));
  const stores = recipe.state.store.map(({ id, mount }: { id: string; mount: string }) => `${id} ${mount}`);
  assert.deepEqual(
    [stores.slice(0, 2), stores[2].split(' ')[1], open],
    [['dbs dbs', 'uploads a/uploads'], 'b/uploads', []],
  );
});

test('a directory with a database is kept whole, a cache is scratch, and a person’s lines stay', async () => {
  const writes = [
    { path: 'data/db/shop.db', kind: 'sqlite' as const },
    { path: 'data/a.png' },
    { path: '.next/cache/x' },
  ];
  const { recipe, binding, text } = await tried(() => ({ writes: [...writes, { path: 'a/__pycache__/b.pyc' }] }));
  assert.deepEqual(recipe.state.store, [
    { id: 'data', kind: 'files', path: 'data', mount: 'data' },
    { id: 'data-db-shop-db', kind: 'sqlite', path: 'data/db/shop.db' },
  ]);
  assert.deepEqual(recipe.service.scratch, ['.next/cache']);
  assert.deepEqual([binding.state.root, binding.workload], ['/srv/shop', { user: 'a' }]);
  assert.ok(text.includes('# Mine.') && !text.includes('No [state]'));
});

test('a store never covers code', async () => {
  const writes = [{ path: 'src/shop.db', kind: 'sqlite' as const }, { path: 'dist/env.js' }];
  const { recipe } = await tried(() => ({ writes }), { 'src/a.js': '' });
  assert.deepEqual(recipe.state.store, [{ id: 'shop-db', kind: 'sqlite', path: 'shop.db', mount: 'src/shop.db' }]);
  assert.deepEqual(recipe.service.scratch, ['dist']);
});

test('an attempt that is refused takes no other with it', async () => {
  const writes = [{ path: 'tmp/a' }, { path: 'uploads/a' }];
  const { recipe, open } = await tried((_, { service }) => (service.scratch ? 'refused' : { writes }));
  assert.deepEqual([recipe.state.store.length, open], [1, ['writes release tmp']]);
});

test('a refused write outside the release moves to a store by the variable beside its path', async () => {
  const crash = "Error: EACCES: permission denied, mkdir '/var/lib/shop'";
  const source = "process.env.SHOP_DIR ?? '/var/lib/shop'";
  const { binding } = await tried((given) => ('SHOP_DIR' in given ? {} : { crash }), { 'a.js': source });
  assert.equal(binding.environment.SHOP_DIR, '{state-path:data}');
});

test('a volume of the image that the app misses moves to a store', async () => {
  const crash = 'panic: stat /var/opt/shop: no such file or directory';
  const Dockerfile = 'FROM alpine\nVOLUME /var/opt/shop';
  const { binding, open } = await tried((given) => ('SHOP_DATA' in given ? {} : { crash }), { Dockerfile });
  assert.deepEqual([binding.environment.SHOP_DATA, open], ['{state-path:data}', []]);
});

test('an image’s setting that leads into a volume becomes a flag and a store, if the app takes it', async () => {
  const files = {
    Dockerfile: 'VOLUME /srv /db',
    'docker/settings.json': '{\n"root": "/srv",\n"database": "/db/a.bolt",\n"cert": "/etc/a",\n"plain": "/srv/b"\n}',
    'main.go': 'flag.String("root", ".")\nflag.String("database", "a.bolt")\nflag.String("cert", "")',
  };
  const { recipe, open } = await tried(() => ({}), files);
  assert.deepEqual(recipe.service.args, ['--root={state-path:srv}', '--database={state-path:db}/a.bolt']);
  assert.deepEqual([recipe.state.store.length, open], [2, []]);
  const refusing = await tried((_, { service }) => (service.args ? { crash: 'unknown flag' } : {}), files);
  assert.deepEqual([refusing.text, refusing.open], [RECIPE, ['volume root', 'volume database']]);
});

test('a health path is taken only if other paths answer otherwise, and hides no broken page', async () => {
  const pages = { '/': 500, '/healthz': 200 };
  const found = await tried(() => ({ pages: { ...pages, '/': 200 } }));
  assert.deepEqual(found.recipe.health, { kind: 'http', path: '/healthz' });
  assert.equal((await tried(() => ({ otherPages: 200 }))).text, RECIPE);
  assert.deepEqual((await tried(() => ({ pages }))).open, ['health', 'home']);
});

test('a health path that only gets the page for every path is not ticked', async () => {
  const recipe = RECIPE.replace('path = "/"', 'path = "/ping"');
  assert.deepEqual((await tried(() => ({ otherPages: 200 }), {}, recipe)).open, ['any page']);
});

test('debug mode and a key from the repository are corrected, or else are faults', async () => {
  const files = {
    'manage.py': 'import django',
    's.py': 'DEBUG = flag("APP_DEBUG", True)\nSECRET_KEY = get("APP_KEY", "public")',
  };
  const settings = (given: object) => ({
    settings: { debug: !('APP_DEBUG' in given), key: 'APP_KEY' in given ? null : 'public', uploads: 'media' },
  });
  const { binding, recipe, open } = await tried(settings, files);
  assert.deepEqual([binding.environment.APP_DEBUG, binding.environment.APP_KEY], ['False', { secret: 'APP_KEY' }]);
  assert.deepEqual([recipe.state.store[0].mount, open], ['media', []]);
  assert.deepEqual((await tried(() => settings({}), files)).open, ['debug', 'public key']);
});

test('an app that dials its own PostgreSQL gets the store’s login, and Redis is a question', async () => {
  const recipe = `${RECIPE}[[state.store]]\nid = "db"\nkind = "postgres"\n`;
  const app: App = (given) => ('SHOP_DB_URL' in given ? { dials: [6379] } : { dials: [5432], crash: 'refused' });
  const { binding, open } = await tried(app, { 'a.js': 'process.env.SHOP_DB_URL' }, recipe);
  assert.deepEqual([binding.environment.SHOP_DB_URL, open], ['{state-url:db}', ['dials 6379']]);
});

test('a server that was dialled, or whose address was made up, was not tried', async () => {
  const { untried } = await tried(() => ({ dials: [6379], standIns: ['SPRING_DATASOURCE_URL', 'BASE_URL'] }));
  assert.deepEqual(untried, ['Redis', 'the server of SPRING_DATASOURCE_URL']);
});

test('a constant in an error is no variable, though it goes away with the variable beside it', async () => {
  const crash = 'Requested setting LOGGING_CONFIG, but SITE_NAME is not set: define the variable SHOP_MODE';
  const { asked } = await tried((given) => ('SHOP_MODE' in given ? {} : { crash }), { 'a.py': 'SITE_NAME = "a"' });
  assert.deepEqual(asked, ['SHOP_MODE']);
});

test('of what it writes to /tmp, only a database matters', async () => {
  const writes = [
    { place: 'elsewhere' as const, path: '/tmp/shop.db', kind: 'sqlite' as const },
    { place: 'elsewhere' as const, path: '/tmp/upload' },
  ];
  const { findings } = await tried(() => ({ writes }));
  assert.deepEqual(
    findings.filter(({ kind }) => kind !== 'seen').map(({ kind, id }) => `${kind}: ${id}`),
    ['fault: writes elsewhere /tmp/shop.db'],
  );
});

test('a line that only informs names no cause', async () => {
  const { open } = await tried(() => ({ crash: '12:00:01  INFO 9 --- history table "a" does not exist yet\nKilled' }));
  assert.deepEqual(open, ['service main']);
});

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Facts } from '@idunn/init';
import { findData } from './edge/find-data.ts';
import { addressOf, whyUnfit } from './fitness.ts';
import { proposeFor } from './proposal.ts';
import type { Service } from './service.ts';
import { commandIn, withSlots } from './slots.ts';
import { leftBehind, matchStores, proposeStores } from './stores.ts';

const unit = { name: 'notes.service', user: false };
const listen = { host: '0.0.0.0', port: 8_000 };
const NONE = new Map<string, string>();
const BARE: Service = {
  unit,
  properties: {},
  argv: [],
  executable: '/usr/bin/node',
  directory: '/opt/notes',
  environment: new Map(),
  listens: [listen],
  databases: [],
};

interface Case {
  readonly files: readonly string[];
  readonly source?: string;
  readonly args?: readonly string[];
  /** `~` stands for the directory of the test. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** A service in `~/my app`, whose databases are not open just now. */
function seen(t: TestContext, { files, source = '', args = [], environment = {} }: Case) {
  const top = realpathSync(mkdtempSync(join(tmpdir(), 'adopt-')));
  t.after(() => rmSync(top, { recursive: true }));
  const directory = join(top, 'my app');
  for (const file of [...files, 'my app/server.js']) {
    mkdirSync(dirname(join(top, file)), { recursive: true });
    writeFileSync(join(top, file), file.endsWith('.db') ? 'SQLite format 3\0' : '');
  }
  const setting = (value: string) => ({ value: value.replace('~', top), file: null, isPrivate: false });
  const service = {
    ...BARE,
    directory,
    argv: ['/usr/bin/node', join(directory, 'server.js'), ...args],
    environment: new Map(Object.entries(environment).map(([name, value]) => [name, setting(value)])),
  };
  const facts: Facts = {
    repository: directory,
    prefix: '',
    commit: 'c'.repeat(40),
    ref: 'refs/heads/main',
    remote: null,
    tracked: ['server.js'],
    untracked: [],
    texts: [{ path: 'server.js', text: `require('node:sqlite'); app.listen(); ${source}` }],
    programs: { node: '/usr/bin/node' },
    network: [],
    controlGroups: true,
  };
  const data = findData(service, facts, NONE);
  const stores = proposeStores(data, NONE);
  const moved = { listen, stores, paths: data.paths };
  const wishes = { target: 'notes', health: '/', tcp: false, start: [] };
  const proposed = proposeFor({ service, data, moved, facts, directory }, wishes);
  const variables = proposed.ok ? proposed.value.variables : [];
  return {
    top,
    data,
    stores,
    proposed,
    code: proposed.ok ? null : proposed.refusal.code,
    values: Object.fromEntries(variables.map(({ name, value, isSecret }) => [name, isSecret ? 'secret' : value])),
  };
}

test('a directory of its own moves whole, and port, host and paths become slots', (t) => {
  const { stores, values, proposed } = seen(t, {
    files: ['state/notes.db', 'state/uploads/a.png', 'media/b.png'],
    args: ['--bind=0.0.0.0:8000'],
    environment: {
      DATABASE_URL: 'sqlite:///~/state/notes.db?mode=rwc',
      MEDIA_ROOT: '~/media',
      PUBLIC_URL: 'http://localhost:8000',
      SMTP_PORT: '25',
      SESSION_KEY: 'hunter2',
      CACHE: 'redis://me:hunter2@localhost',
    },
  });
  assert.deepEqual(
    stores.map(({ id, kind }) => `${id} ${kind}`),
    ['data files', 'media files'],
  );
  assert.deepEqual(values, {
    DATABASE_URL: 'sqlite:///{state-path:data}/notes.db?mode=rwc',
    MEDIA_ROOT: '{state-path:media}',
    PUBLIC_URL: 'http://localhost:8000',
    SMTP_PORT: '25',
    SESSION_KEY: 'secret',
    CACHE: 'secret',
    NODE_ENV: 'production',
  });
  assert.deepEqual(proposed.ok && proposed.value.args, ['--bind={endpoint-host}:{endpoint-port}']);
  assert.ok(!JSON.stringify(proposed).includes('hunter2'));
});

test('a database among the sources moves alone, defaults get slots, and what stays behind is named', (t) => {
  const { top, data, stores, values } = seen(t, {
    files: ['my app/notes.db', 'my app/notes.db-wal', 'my app/avatars/a.png'],
    source: `process.env.PORT; process.env.DB_FILE ?? 'notes.db'; process.env.SMTP_PORT ?? '25'`,
  });
  assert.deepEqual(values, { PORT: '{endpoint-port}', DB_FILE: '{state-path:data}', NODE_ENV: 'production' });
  assert.deepEqual(leftBehind(data, stores), [join(top, 'my app/avatars')]);
});

test('a fixed port and a secret in the command are refused', (t) => {
  assert.equal(seen(t, { files: [] }).code, 'adopt-unsupported');
  assert.equal(seen(t, { files: [], args: ['8000'] }).code, null);
  const { proposed } = seen(t, { files: [], args: ['8000', '--api-key', 'hunter2'] });
  assert.match(proposed.ok ? '' : proposed.refusal.reason, /--api-key looks secret/);
});

test('the stores of a written recipe find their originals, and no data goes without a store', (t) => {
  const { top, data } = seen(t, { files: ['state/a.db', 'state/uploads/a.png'], environment: { DB: '~/state/a.db' } });
  const database = { id: 'db', kind: 'sqlite', path: 'notes.db' } as const;
  const originals = (...declared: Parameters<typeof matchStores>[0]): readonly string[] | string => {
    const matched = matchStores(declared, data, NONE);
    return matched.ok ? matched.value.map(({ original }) => original.replace(top, '~')) : matched.refusal.reason;
  };
  assert.deepEqual(originals(database, { id: 'up', kind: 'files', path: 'uploads' }), [
    '~/state/a.db',
    '~/state/uploads',
  ]);
  assert.match(String(originals()), /a\.db is data of the unit, and no store holds it/);
  assert.match(String(originals(database, { id: 'up', kind: 'files', path: 'other' })), /would both hold/);
});

test('the command is given as a person would type it', () => {
  const typed = (...argv: string[]): string => commandIn({ ...BARE, argv }, '/opt/notes').join(' ');
  assert.equal(typed('/opt/notes/venv/bin/python3', '/opt/notes/venv/bin/gunicorn', 'app:app'), 'gunicorn app:app');
  assert.equal(typed('/opt/notes/.venv/bin/python', '-m', 'notes.web'), 'python -m notes.web');
  assert.equal(typed('/usr/bin/npm', 'start'), 'npm start');
  assert.equal(typed('/opt/notes/bin/serve', '--config', '/etc/notes.toml'), './bin/serve --config /etc/notes.toml');
  assert.equal(withSlots('8000', 'TIMEOUT_MS', { listen, stores: [], paths: NONE }), '8000');
});

test('a unit that cannot be adopted is told why', () => {
  const running = { LoadState: 'loaded', ActiveState: 'active', MainPID: '7' };
  const why = (properties: object, dependents: readonly string[] = []): string =>
    whyUnfit(unit, { ...running, ...properties }, dependents)?.refusal.reason ?? 'fit';
  assert.equal(why({ TriggeredBy: 'notes.timer' }), 'fit');
  assert.match(why({ TriggeredBy: 'notes.socket' }), /gets its socket from notes.socket/);
  assert.match(why({ ActiveState: 'failed' }), /is failed/);
  assert.match(why({ Transient: 'yes' }), /is transient/);
  assert.match(why({}, ['nginx.service']), /would also stop nginx.service/);
  const two = { ...BARE, listens: [listen, { host: '127.0.0.1', port: 9_000 }] };
  assert.equal(addressOf(two, undefined).ok, false);
  assert.deepEqual(addressOf(two, 8_000), { ok: true, value: listen });
});

test('the unit’s virtualenv is on no path of the target', (t) => {
  const environment = { PORT: '8000', VIRTUAL_ENV: '~/env', PATH: '/usr/bin' };
  for (const PATH of ['~/env/bin:/usr/bin', '~/my app/.venv/bin:/usr/bin']) {
    const { proposed } = seen(t, { files: [], environment: { ...environment, PATH } });
    const own = proposed.ok ? proposed.value.variables.filter(({ name }) => /^(?:PATH|VIRTUAL_ENV)$/.test(name)) : [];
    assert.deepEqual(
      own.map(({ value }) => value),
      ['/usr/bin'],
    );
  }
});

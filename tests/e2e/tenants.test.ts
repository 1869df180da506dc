import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { appendFile, chmod, readFile, stat, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { createClient } from '@idunn/client';
import { randomIds, risingId, systemClock } from '@idunn/kernel';
import { IDUNN, makeFleet, type Ran } from './lib/fleet.ts';
import { IS_ROOT, OWN_USERS, separate } from './lib/users.ts';

/** Root asks as accounts that every Debian has. Anybody else can only ask as itself. */
const MEMBER = IS_ROOT ? { uid: 39, gid: 39 } : {};
const STRANGER = { uid: 38, gid: 38 };
const GROUP = IS_ROOT ? 'irc' : execFileSync('id', ['-gn'], { encoding: 'utf8' }).trim();

const freshId = (): string => risingId(randomIds, systemClock(), 'op');

const ask = (socketPath: string, method: string, path: string, body?: unknown): Promise<string> =>
  new Promise((resolve, reject) => {
    const headers = body === undefined ? {} : { 'content-type': 'application/json' };
    request({ socketPath, method, path, headers }, (response) => void text(response).then(resolve, reject))
      .on('error', reject)
      .end(JSON.stringify(body));
  });

test('a tenant’s socket reaches its own targets and nothing else', async (t) => {
  const fleet = await makeFleet(t);
  const socket = join(fleet.work, 'sockets/acme.sock');
  const file = join(fleet.directory, 'fleet.toml');
  const without = await readFile(file, 'utf8');
  await appendFile(file, `\n[[socket]]\npath = "${socket}"\ngroup = "${GROUP}"\nactor = "ci"\ntenant = "acme"\n`);
  await fleet.bind((binding) => binding.replace('target = "ghostlight"', 'target = "ghostlight"\ntenant = "acme"'));
  if (IS_ROOT && !OWN_USERS) await separate(fleet);
  await chmod(fleet.directory, 0o700);
  await fleet.daemon();
  const as = (who: object, ...words: string[]): Promise<Ran> =>
    new Promise((resolve) => {
      const options = { ...who, cwd: '/', env: { IDUNN_SOCKET: socket } };
      execFile(process.execPath, [IDUNN, ...words], options, (error, out, err) =>
        resolve({ code: Number(error?.code ?? 0), out, err }),
      );
    });
  const client = createClient(socket);
  const codeOf = async (...asked: [string, string, unknown?]): Promise<string | undefined> =>
    (JSON.parse(await ask(socket, ...asked)) as { refusal?: { code: string } }).refusal?.code;

  // The observer is the operator's target. Its deployment comes first, so these events would tell of it.
  const listening = new AbortController();
  const heard = Readable.from(client.events({ signal: listening.signal })).toArray();
  const up = await as(MEMBER, 'up', 'ghostlight');
  assert.equal(up.code, 0, up.out + up.err);
  const theirs = await fleet.client.command({ kind: 'restart', target: 'observer', operationId: freshId() });
  assert.ok(theirs.ok);
  assert.equal((await stat(socket)).mode & 0o777, 0o660);
  if (IS_ROOT) assert.match((await as(STRANGER, 'status')).err, /add you to the socket’s group/);

  const history = await client.history({ limit: 1_000 });
  const accepted = history.ok ? history.value.entries.find(({ kind }) => kind === 'command.accepted') : undefined;
  assert.equal(accepted?.tenant, 'acme');
  assert.match(accepted.actor, /^socket:ci\/(?:user|login):/);
  for (const path of ['status', 'fleet', 'history?limit=1000', 'incidents?all=true', 'secrets']) {
    const answer = await ask(socket, 'GET', `/v1/${path}`);
    assert.doesNotMatch(answer, /"observer"|"_fleet"|idunn\.refusal/, path);
  }

  // Each route that the API has, about what is another's.
  const { paths } = JSON.parse(await ask(fleet.client.socket, 'GET', '/v1/openapi.json')) as { paths: object };
  const { transaction } = theirs.value;
  const answered: string[] = [];
  for (const [pattern, methods] of Object.entries(paths) as [string, object][]) {
    const path = pattern.replace('{target}', 'observer').replace(/\{\w+\}/, transaction);
    for (const method of Object.keys(methods).map((word) => word.toUpperCase())) {
      const body =
        method === 'POST' && !/pushes|artifacts/.test(path) ? { kind: 'restart', target: 'observer' } : undefined;
      const code = await codeOf(method, `${path}?target=observer&subject=observer`, body);
      if (code !== 'operator-only' && code !== 'tenant-differs') answered.push(`${method} ${pattern}`);
    }
  }
  const open = answered.filter((route) => !route.includes('/v1/releases'));
  assert.deepEqual(open.toSorted(), ['GET /v1/fleet', 'GET /v1/version']);
  assert.doesNotMatch(await ask(socket, 'GET', '/v1/releases'), /"observer"|idunn\.refusal/);

  const own = { target: 'ghostlight', operationId: freshId() };
  const fetched = [{ id: 'app', sha256: `sha256:${'0'.repeat(64)}`, url: fleet.url }];
  const refusals = [
    ['operator-only', { ...own, kind: 'remove', deleteState: true }],
    ['operator-only', { ...own, kind: 'restore', file: file }],
    ['operator-only', { ...own, kind: 'up', ref: null, artifacts: fetched }],
    ['operator-only', { ...own, kind: 'up', ref: null, allowBreaking: fetched[0]?.sha256 }],
    ['operator-only', { ...own, kind: 'up', ref: null, split: 20 }],
    ['tenant-differs', { kind: 'cancel', operationId: own.operationId, transaction }],
    ['tenant-differs', { ...own, kind: 'down', target: 'nobody' }],
    ['tenant-differs', { ...own, kind: 'down', target: (accepted.body as { transaction: string }).transaction }],
    ['request-invalid', { ...own, kind: 'down', tenant: 'local' }],
    ['request-invalid', { ...own, kind: 'down', operationId: 'zzz' }],
    ['state-changed', { ...own, kind: 'down', expect: { generation: 0, stateVersion: 0 } }],
  ] as const;
  for (const [code, body] of refusals)
    assert.equal(await codeOf('POST', '/v1/commands', body), code, JSON.stringify(body));
  assert.equal(await codeOf('POST', '/v1/backups', { target: 'ghostlight', to: fleet.work }), 'operator-only');
  assert.equal(await codeOf('GET', `/v1/events?transaction=${transaction}`), 'tenant-differs');

  listening.abort();
  const events = JSON.stringify(await heard);
  assert.match(events, /"target":"ghostlight"/);
  assert.doesNotMatch(events, /"target":"observer"/);

  // Who had the name before a removal may have been another tenant.
  assert.equal((await fleet.idunn('remove', 'ghostlight', '--confirm', 'ghostlight', '--no-backup')).code, 0);
  assert.doesNotMatch(await ask(socket, 'GET', '/v1/history'), /socket:ci|"remove"|idunn\.refusal/);

  assert.equal((await fleet.idunn('plan', 'ghostlight')).code, 0, 'the same tenant may have its data again');
  await appendFile(file, `\n[[socket]]\npath = "${socket}2"\ngroup = "${GROUP}"\nactor = "ci"\ntenant = "beta"\n`);
  const bindingFile = join(fleet.directory, 'bindings/ghostlight.toml');
  await writeFile(bindingFile, (await readFile(bindingFile, 'utf8')).replace('"acme"', '"beta"'));
  const asked = await fleet.idunn('up', 'ghostlight');
  assert.match(asked.out + asked.err, /--accept hand-over:beta/);
  const handed = await fleet.idunn('up', 'ghostlight', '--accept', 'hand-over:beta');
  assert.equal(handed.code, 0, handed.out + handed.err);

  await writeFile(file, without);
  assert.equal(await codeOf('GET', '/v1/status'), 'operator-only');
});

test('only the operator chooses the PostgreSQL server that the daemon logs in to', async (t) => {
  const fleet = await makeFleet(t);
  const socket = join(fleet.work, 'sockets/acme.sock');
  const table = `\n[[socket]]\npath = "${socket}"\ngroup = "${GROUP}"\nactor = "ci"\ntenant = "acme"\n`;
  await appendFile(join(fleet.directory, 'fleet.toml'), table);
  await fleet.bind((binding) =>
    binding
      .replace('target = "ghostlight"', '$&\ntenant = "acme"')
      .replace(/^\[state\].*/m, '$&\npostgres = { secret = "postgres" }'),
  );
  await fleet.daemon();
  const set = (through: string, name: string) =>
    createClient(through).setSecrets('ghostlight', { secrets: [{ name, value: btoa('a value') }] });
  assert.partialDeepStrictEqual(await set(socket, 'postgres'), { refusal: { code: 'operator-only' } });
  assert.ok((await set(socket, 'other')).ok);
  assert.ok((await set(fleet.client.socket, 'postgres')).ok);
});

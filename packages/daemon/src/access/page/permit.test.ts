import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEY_HEADER, PAGE_RELAY } from '@idunn/client';
import { parseBinding } from '@idunn/config';
import { CALLS } from '@idunn/schemas/calls';
import { codeOf, daemon } from '../../testing/page-daemon.ts';
import { ROUTES } from './permit.ts';

test('only the operator reads the hash of a password', async (t) => {
  const { parts, api, logIn, browser } = daemon(t);
  const hash = `scrypt:${'1'.repeat(32)}:${'2'.repeat(64)}`;
  parts.dossier = async () => ({ plan: { route: { password: { hash } } } }) as never;
  assert.ok((await api.inject('/v1/inspect/ghostlight')).body.includes(hash));
  assert.match((await browser('GET /v1/inspect/ghostlight', await logIn('view'))).body, /"scrypt:1+:\*+"/);
  assert.match(JSON.stringify(parseBinding(`password = { hash = "${hash}"`, 'shop.toml')), /scrypt:1+:\*+/);
});

test('a route that the table lacks is refused for every role, and answers the operator as before', async (t) => {
  const { api, logIn, code } = daemon(t);
  const ada = await logIn('operate');
  const all = Object.values(CALLS).map(({ route }): string => route);
  assert.deepEqual(
    Object.keys(ROUTES).filter((route) => !all.includes(route)),
    [],
  );
  const others = all.filter((route) => !(route in ROUTES));
  for (const route of ['POST /v1/execs', 'GET /v1/keys', 'POST /v1/page/links', 'POST /v1/fleet/maintenance']) {
    assert.ok(others.includes(route), route);
  }
  for (const route of [...others, 'GET /v1/%6beys', 'GET /v1/status/../keys', `GET ${PAGE_RELAY.path}`]) {
    assert.equal(await code(route.replaceAll(/:\w+/g, 'ghostlight'), ada), 'role-insufficient', route);
  }
  assert.equal(codeOf(await api.inject('/v1/keys')), 'answered');
});

test('each role may ask exactly its own', async (t) => {
  const { logIn, code, command } = daemon(t);
  const roles = ['view', 'steward:almanac', 'steward:ghostlight', 'operate'] as const;
  const logins = await Promise.all(roles.map((role) => logIn(role)));
  const [own, operate, nobody] = [roles.slice(2), roles.slice(3), []];
  const target = 'ghostlight';
  const artifacts = [{ id: 'app', sha256: `sha256:${'a'.repeat(64)}`, url: 'https://example.test/app' }];
  const batch = (kind: string, more = {}) => command({ kind, title: 'x', targets: [{ target, ref: null, ...more }] });
  const stop = { kind: 'freeze', target, state: 'engaged', reason: 'x' };
  const cases: [string, object | undefined, readonly string[]][] = [
    ['GET /v1/status', undefined, roles],
    ['GET /v1/transactions/tx-1', undefined, roles],
    ['GET /v1/targets/ghostlight/logs', undefined, own],
    ['GET /v1/targets/%67hostlight/logs?lines=1', undefined, own],
    ['POST /v1/plan', { target, ref: null }, own],
    ['POST /v1/plan', { target, ref: null, artifacts }, nobody],
    ['POST /v1/commands', command({ kind: 'up', target, ref: null }), own],
    ['POST /v1/commands', command({ kind: 'up', target, ref: null, artifacts }), nobody],
    ['POST /v1/commands', command({ kind: 'up', target, ref: null, split: 20 }), operate],
    ['POST /v1/commands', command({ kind: 'cancel', transaction: 'tx-1' }), own],
    ['POST /v1/commands', command({ kind: 'expire', transaction: 'tx-1', target: 'almanac' }), own],
    ['POST /v1/commands', command({ kind: 'cancel', transaction: 'tx-unknown' }), operate],
    ['POST /v1/commands', command({ kind: 'takeover', target, confirm: 'a/b' }), operate],
    ['POST /v1/commands', command({ kind: 'restore', target, file: '/x' }), nobody],
    ['POST /v1/commands', command({ kind: 'remove', target, deleteState: false }), nobody],
    ['POST /v1/commands', [], nobody],
    ['POST /v1/commands', command({ kind: 'restore', target, file: 'ghostlight_1.tar.gz' }), own],
    ['POST /v1/commands', command({ kind: 'restore', target, file: 'ghostlight_/../x' }), nobody],
    ['POST /v1/commands', command({ kind: 'restore', target, file: 'almanac_1', fromService: 'almanac' }), nobody],
    ['POST /v1/commands', command({ kind: 'restore', target, file: 'ghostlight_1', withParts: true }), operate],
    ['POST /v1/commands', command({ kind: 'restore', target, file: '/x', withParts: true }), nobody],
    ['POST /v1/backups/try', { target }, own],
    ['POST /v1/backups/try', { target, file: '/x' }, nobody],
    ['POST /v1/backups/verify', { target, file: '/x' }, nobody],
    ['POST /v1/batches', batch('up'), operate],
    ['POST /v1/batches', batch('up', { artifacts }), nobody],
    ['POST /v1/batches', batch('remove'), nobody],
    ['POST /v1/batches/b-1/cancel', {}, operate],
    ['POST /v1/backups', { target }, own],
    ['POST /v1/backups', { target, to: '/x' }, nobody],
    ['POST /v1/stops', { ...stop, since: null }, own],
    ['POST /v1/stops', stop, operate],
    ['POST /v1/stops', { ...stop, since: null, target: null }, operate],
    ['POST /v1/stops', { ...stop, since: null, state: 'clear' }, operate],
    ['POST /v1/targets/ghostlight/project', { followTags: null }, operate],
    ['POST /v1/targets/ghostlight/project', { followTags: null, grants: ['privileged'] }, nobody],
    ['GET /v1/page/sso', undefined, operate],
    ['POST /v1/page/sso', { contact: 'x' }, operate],
    ['POST /v1/people/allow', { name: 'x' }, operate],
    ['POST /v1/region', { action: 'drain', machine: 'a' }, operate],
    ['POST /v1/region', { action: 'code' }, nobody],
  ];
  for (const [route, body, expected] of cases) {
    const codes = await Promise.all(logins.map((login) => code(route, login, body)));
    const allowed = roles.filter((_, at) => codes[at] !== 'role-insufficient');
    assert.deepEqual(allowed, expected, `${route} ${JSON.stringify(body)}`);
  }
});

test('a change names the link’s maker and person, and cannot choose its operation id', async (t) => {
  const { logIn, code, command, engine } = daemon(t);
  const bo = { ...(await logIn('steward:ghostlight', { person: 'Bø' })), [KEY_HEADER]: 'claimed' };
  const down = { kind: 'down', target: 'ghostlight', reason: 'tidy' };
  for (const operationId of ['zzz', `op-${'f'.repeat(12)}-${'0'.repeat(32)}`]) {
    assert.equal(await code('POST /v1/commands', bo, { ...down, operationId }), 'request-invalid');
  }
  const asked = command(down);
  assert.equal(await code('POST /v1/commands', bo, asked), 'answered');
  assert.deepEqual(engine.submitted, [{ ...asked, actor: 'login:ada/page:Bø', tenant: 'local' }]);
});

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { must } from '@idunn/authority/testing';
import {
  freshSeed,
  type Outcome,
  publicKeyOf,
  randomIds,
  signingKeyFromSeed,
  systemClock,
  systemTimers,
} from '@idunn/kernel';
import { dialHub, joinHub, withPin } from '@idunn/machine';
import { pino } from 'pino';
import { openDaemonContext } from '../../core/context.ts';
import { Agents } from './agents.ts';
import { connectMachine } from './connect.ts';
import { MachineRecords } from './records.ts';
import { machineParts } from './wiring.ts';

const BY = { actor: 'login:ada', tenant: 'local' };
const capabilities = { provesAllProcessesGone: true, canGate: true, survivesReboot: true };
const greeting = { version: '0.0.1', platform: 'linux', system: 'Linux', bootId: 'b', cards: [], reads: [] } as const;
const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);

/** A daemon's ground, and a port that is taken until `free` is called. */
async function bench(t: TestContext) {
  const top = await mkdtemp(join(tmpdir(), 'idunn-m-'));
  const directories = ['state', 'cache', 'runtime', 'logs', 'releases'].map((name) => `${name} = "${top}/${name}"\n`);
  await writeFile(
    join(top, 'fleet.toml'),
    `schema = "idunn.fleet/v1"\nid = "home"\n[directories]\n${directories.join('')}`,
  );
  const { uid, username: name } = userInfo();
  const edges = { clock: systemClock(), timers: systemTimers, ids: randomIds };
  const host = {
    name: 'local',
    account: { root: uid === 0, home: top, environment: {} },
    user: { name, uid },
    ...edges,
  };
  const context = must(await openDaemonContext(top, host, () => pino({ enabled: false })));
  const agents = must(await Agents.open(context));
  const squatter = createServer().listen(0, '127.0.0.1');
  await once(squatter, 'listening');
  const table = `[machines]\nlisten = "127.0.0.1:${(squatter.address() as AddressInfo).port}"\n`;
  t.after(async () => {
    await agents.close();
    await context.store.close();
    await rm(top, { recursive: true });
  });
  return {
    context,
    agents,
    parts: machineParts(context, agents, { machineOf: () => 'raven' }),
    port: (squatter.address() as AddressInfo).port,
    configure: () => appendFile(join(top, 'fleet.toml'), table),
    free: () => once(squatter.close(), 'close'),
    joinWith: async ({ url, code }: { url: string; code: string }, seed = freshSeed(), bootId = 'b') => {
      const said = { ...greeting, capabilities, bootId, cards: [bootId] };
      const key = signingKeyFromSeed(seed);
      return codeOf(await joinHub({ ...edges, dial: dialHub(url), code, key, greeting: said }));
    },
  };
}

test('a machine is added, joins, is removed and added again, and the daemon never restarts', async (t) => {
  const { context, agents, parts, configure, free, joinWith } = await bench(t);
  const state = async () => (await parts.list()).machines.map((one) => one.state).join();
  assert.equal(codeOf(await parts.add('raven', BY)), 'machines-not-configured');
  assert.equal(agents.running, null);
  await configure();
  assert.equal(codeOf(await parts.add('raven', BY)), 'hub-cannot-listen');
  assert.match((await parts.list()).listener?.problem?.reason ?? '', /EADDRINUSE/);
  await free();
  for (const name of ['local', 'Raven']) assert.equal(codeOf(await parts.add(name, BY)), 'machine-name-invalid');

  const [lost, second] = [must(await parts.add('raven', BY)), must(await parts.add('raven', BY))];
  assert.equal(await state(), 'invited');
  assert.deepEqual([await joinWith(lost), await joinWith(second)], ['join-code-wrong', 'ok']);
  assert.deepEqual([await state(), parts.of('app')?.state], ['silent', 'silent']);
  assert.equal(codeOf(await parts.add('raven', BY)), 'machine-exists');
  const plan = { target: 'app', launch: {}, runners: {} } as Parameters<ReturnType<typeof planning>['accepts']>[0];
  const planning = () => must(agents.forPlanning('raven') ?? assert.fail());
  assert.equal(codeOf(await planning().accepts(plan)), 'agent-too-old');

  assert.equal(codeOf(await parts.remove('crow', { destroyed: false }, BY)), 'machine-name-unknown');
  const said = async (destroyed: boolean) => must(await parts.remove('raven', { destroyed }, BY)).destroyed;
  assert.deepEqual([await said(false), await said(true), await said(false)], [false, true, true]);
  assert.equal(codeOf(agents.forPlanning('raven') ?? assert.fail()), 'machine-removed');
  const again = must(await parts.add('raven', BY));
  assert.equal(context.machines.entry('raven')?.publicKey, null);
  assert.equal(await joinWith(again), 'ok');
  const history = await context.store.history({ subject: 'raven' });
  assert.equal(history.map(({ kind }) => kind.slice(8)).join(), 'added,added,joined,removed,removed,added,joined');
});

test('after a plain removal only the same agent gets the name of a machine that has a target', async (t) => {
  const { context, parts, configure, free, joinWith } = await bench(t);
  await Promise.all([configure(), free()]);
  const own = freshSeed();
  const remove = async (destroyed = false) => must(await parts.remove('raven', { destroyed }, BY));
  const add = async () => must(await parts.add('raven', BY));
  assert.equal(await joinWith(await add()), 'ok');
  await remove();
  assert.equal(await joinWith(await add(), own), 'ok');
  await context.machines.noteSigner('raven', 'app', { keyId: 'a', publicKey: '' });

  await remove();
  const ended = await add();
  await remove();
  assert.equal(await joinWith(ended, own), 'join-code-wrong');
  const code = await add();
  assert.deepEqual([await joinWith(code), await joinWith(code, own, 'clone')], ['join-name-held', 'join-name-held']);
  assert.equal(parts.of('app')?.state, 'removed');
  assert.deepEqual([await joinWith(code, own), parts.of('app')?.state], ['ok', 'silent']);

  await remove(true);
  assert.equal(await joinWith(await add()), 'ok');
});

test('the next daemon knows the last two signers of a target without asking its machine', async (t) => {
  const { context, parts, configure, free } = await bench(t);
  await Promise.all([configure(), free()]);
  must(await parts.add('raven', BY));
  for (const [target, keyId] of ['app a', 'other x', 'app b', 'app b', 'app c'].map((text) => text.split(' '))) {
    await context.machines.noteSigner('raven', target ?? '', { keyId: keyId ?? '', publicKey: '' });
  }
  const next = await MachineRecords.open(context.store, () => 0);
  const kept = (target: string): string =>
    next
      .signersOf(target)
      .map(({ keyId }) => keyId)
      .join();
  assert.deepEqual([kept('app'), kept('other')], ['c,b', 'x']);
  await next.forget('app');
  assert.deepEqual([kept('app'), kept('other')], ['', 'x']);
});

test('a machine added by ssh joins at a pinned certificate, and only its own agent can join again', async (t) => {
  const { context, parts, port, free, joinWith } = await bench(t);
  const [seed, stranger] = [freshSeed(), freshSeed()];
  const request = { ssh: 'ssh://root@web2', hostName: 'Web2.example.org', address: { host: '127.0.0.1', port } };
  const connect = (own: typeof seed, address = request.address) => {
    const publicKey = publicKeyOf(signingKeyFromSeed(own).privateKey);
    return connectMachine(context, { ...parts, own: [] }, { ...request, address, publicKey }, BY);
  };
  const taken = await bench(t);
  const elsewhere = { host: '127.0.0.1', port: taken.port };
  assert.equal(codeOf(await connect(seed, elsewhere)), 'hub-cannot-listen');
  await Promise.all([free(), taken.free()]);
  const { name, urls, code } = must(await connect(seed));
  const [url = ''] = urls;
  assert.equal(name, 'web2');
  assert.equal(await joinWith({ url: withPin(url, 'ab'.repeat(32)), code }, seed), 'hub-not-trusted');
  assert.equal(await joinWith({ url: new URL(url).origin, code }, seed), 'hub-not-trusted');
  assert.equal(await joinWith({ url, code }, seed), 'ok');

  assert.equal(codeOf(await connect(stranger)), 'machine-exists');
  assert.equal(codeOf(await connect(seed, elsewhere)), 'hub-cannot-listen', 'a member keeps the listener');
  const again = must(await connect(seed));
  assert.deepEqual([again.urls, again.isKnown], [urls, true]);
  assert.equal(await joinWith({ url, code: again.code }, stranger), 'join-code-used');
  assert.equal(await joinWith({ url, code: again.code }, seed), 'ok');
});

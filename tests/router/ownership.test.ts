import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, symlinkSync } from 'node:fs';
import { createServer, type ListenOptions } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { mustSee } from '@idunn/authority/testing';
import { systemClock } from '@idunn/kernel';
import type { MemberProcess } from '@idunn/router';
import { ask, contractOf, freePort, memberAt } from '@idunn/router/testing';
import { eventually, gone, type Rig, rig, value } from './lib/rig.ts';
import { orderFor } from './lib/share.ts';

const processes = new Map<string, MemberProcess>();
const processOf = async (activation: string) => processes.get(activation) ?? 'gone';

/** A member that is a process of its own, and answers its name. */
async function program(t: TestContext, name: string, speaks = 'http', socket?: string) {
  const child = fork(new URL('lib/member.ts', import.meta.url), [name, speaks], { execArgv: [] });
  t.after(() => child.kill('SIGKILL'));
  const tell = async (what: ListenOptions | 'close') => {
    child.send(what);
    await once(child, 'message');
  };
  const member = memberAt(name, await freePort());
  await tell(socket === undefined ? member.backend : { path: socket });
  const pid = child.pid ?? 0;
  const startTime = readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ')[21] ?? '';
  processes.set(member.activation, {
    pid,
    startTime,
    bootId: systemClock().bootId,
    ...(socket === undefined ? {} : { socket }),
  });
  return { member, child, tell, kill: () => new Promise((resolve) => child.once('exit', resolve).kill('SIGKILL')) };
}

/** Somebody else listens there, and keeps every byte. */
async function stranger(t: TestContext, address: ListenOptions) {
  const heard: string[] = [];
  const server = createServer((socket) =>
    socket.on('data', (bytes) => void (heard.push(String(bytes)) && socket.destroy())),
  );
  await once(server.listen(address), 'listening');
  t.after(() => server.close());
  return { heard, server };
}

async function absenceIn({ driver }: Rig) {
  const read = await driver.read('web');
  assert.ok(read.kind === 'seen');
  return read.value.members[0]?.absent;
}

const isHolding = (fleet: Rig) =>
  eventually('a request is held', async () => (await fleet.counted('web')).heldNow === 1);

const KINDS = { http: {}, h2c: { serviceProtocol: 'h2c' }, tcp: { protocol: 'tcp' } } as const;

for (const [kind, more] of Object.entries(KINDS)) {
  for (const over of ['a port', 'a Unix socket']) {
    test(`I2: ${kind} over ${over} of a dead program reaches nobody, and waits for the next`, async (t) => {
      const fleet = await rig(t, { processOf });
      const path = over === 'a port' ? undefined : join(fleet.directory, 'one.sock');
      const [one, two] = [await program(t, 'one', kind, path), await program(t, 'two', kind)];
      const contract = await contractOf({ ...more, holdMs: 30_000 });
      await fleet.serve(contract, [one.member]);
      assert.equal((await ask(contract.listen.port)).body, 'one');
      await one.kill();
      assert.equal(await absenceIn(fleet), 'its process has ended');
      if (path !== undefined) rmSync(path);
      const { heard } = await stranger(t, path === undefined ? one.member.backend : { path });
      const waiting = ask(contract.listen.port, { method: 'POST', body: 'secret' });
      await isHolding(fleet);
      await fleet.serve(contract, [two.member]);
      assert.deepEqual([(await waiting).body, heard], ['two', []]);
    });
  }
}

test('I2: a living program that has let go of its port is served again once it has it back', async (t) => {
  const fleet = await rig(t, { processOf });
  const one = await program(t, 'one');
  const contract = await contractOf({ holdMs: 30_000 });
  await fleet.serve(contract, [one.member]);
  await ask(contract.listen.port);
  await one.tell('close');
  const { heard, server } = await stranger(t, one.member.backend);
  const waiting = ask(contract.listen.port);
  await eventually(
    'the stranger is named',
    async () => (await absenceIn(fleet))?.includes(`process ${process.pid}`) === true,
  );
  server.close();
  await one.tell(one.member.backend);
  assert.deepEqual([(await waiting).body, heard, await absenceIn(fleet)], ['one', [], undefined]);
});

test('I2: a member that an earlier build left is told its process, and the next router keeps to it', async (t) => {
  const fleet = await rig(t);
  const one = await program(t, 'one');
  const contract = await contractOf({ holdMs: 20 });
  await fleet.serve(contract, [one.member]);
  const newer = fleet.another('test-fleet', { processOf });
  const { pid } = value(await newer.ensure());
  await eventually('it is kept', () => readFileSync(fleet.stateFile, 'utf8').includes('startTime'));
  newer.close();
  await one.kill();
  const { heard } = await stranger(t, one.member.backend);
  assert.equal((await ask(contract.listen.port)).status, 503);
  process.kill(pid, 'SIGKILL');
  await gone(pid);
  await eventually('the next one serves', async () => (await fleet.driver.read('web')).kind === 'seen');
  const { status, body } = await ask(contract.listen.port);
  assert.deepEqual([status, JSON.parse(body).code, heard], [503, 'route-without-member', []]);
});

test('a link in the place of a program’s socket is not followed', async (t) => {
  const fleet = await rig(t, { processOf });
  const [path, other] = [join(fleet.directory, 'one.sock'), join(fleet.directory, 'operator.sock')];
  const one = await program(t, 'one', 'http', path);
  const { heard } = await stranger(t, { path: other });
  rmSync(path);
  symlinkSync(other, path);
  const contract = await contractOf({ holdMs: 200 });
  await fleet.serve(contract, [one.member]);
  assert.deepEqual([(await ask(contract.listen.port)).status, heard], [503, []]);
  assert.equal(await absenceIn(fleet), 'its process does not listen');
});

test('each route of an address believes forwarded headers from its own proxies', async (t) => {
  const fleet = await rig(t);
  const { member } = await fleet.backend('one', ({ headers }, response) => response.end(headers['x-forwarded-for']));
  const shared = await contractOf();
  for (const [name, trustedProxies, isBelieved] of [
    ['released', undefined, true],
    ['strict', [], false],
    ['other', ['127.0.0.2', '10.0.0.0/8', 'fd00::/8'], false],
    ['named', ['127.0.0.0/30'], true],
  ] as const) {
    await fleet.serve({ ...shared, name, names: [name], ...(trustedProxies && { trustedProxies }) }, [member], name);
    const { body } = await ask(shared.listen.port, { headers: { host: name, 'x-forwarded-for': '192.0.2.7' } });
    assert.equal(body, isBelieved ? '192.0.2.7, 127.0.0.1' : '127.0.0.1', name);
  }
});

test('requests beyond the backlog of a Unix socket wait, as they do at a port', async (t) => {
  const fleet = await rig(t, { processOf });
  const path = join(fleet.directory, 'one.sock');
  const one = await program(t, 'one', 'http', path);
  await one.tell('close');
  await one.tell({ path, backlog: 1 });
  const contract = await contractOf({ holdMs: 30_000 });
  await fleet.serve(contract, [one.member]);
  one.child.kill('SIGSTOP');
  const upload = { method: 'POST', body: 'x'.repeat(600_000) };
  const asked = Array.from({ length: 12 }, async () => (await ask(contract.listen.port, upload)).body);
  // Their attempts are not told, but a request's longest wait grows with each.
  await eventually('they were tried often', async () => {
    const report = await fleet.driver.switchReport('web');
    return report.kind === 'seen' && report.value.longestHoldMs > 200;
  });
  one.child.kill('SIGCONT');
  assert.deepEqual(await Promise.all(asked), Array(12).fill('one'));
  assert.ok((await fleet.counted('web')).held <= 12, 'each counts once');
});

test('a program whose listener is another by now stays in its route', async (t) => {
  const fleet = await rig(t, { processOf });
  const one = await program(t, 'one');
  const contract = await contractOf();
  await fleet.serve(contract, [one.member]);
  await ask(contract.listen.port);
  await one.tell('close');
  await one.tell(one.member.backend);
  assert.deepEqual([(await ask(contract.listen.port)).body, (await fleet.counted('web')).held], ['one', 0]);
});

test('I2: a share sends nothing to a stranger on the candidate’s port', async (t) => {
  const fleet = await rig(t, { processOf });
  const [old, next, contract] = [await program(t, 'old'), await program(t, 'next'), await contractOf()];
  await fleet.serve(contract, [old.member]);
  value(await fleet.driver.share('web', orderFor(next.member)));
  assert.equal((await ask(contract.listen.port)).body, 'next');
  await next.kill();
  const { heard } = await stranger(t, next.member.backend);
  for (const _ of [1, 2]) assert.equal((await ask(contract.listen.port, { method: 'POST', body: 'x' })).body, 'old');
  const counts = { voidBecause: null, candidate: { good: 1, failed: 2 } };
  assert.partialDeepStrictEqual(mustSee(await fleet.driver.tally('web')), counts);
  assert.deepEqual(heard, []);
});

test('while the incumbent restarts, the candidate takes all reads, and writes wait for the writer', async (t) => {
  const fleet = await rig(t, { processOf });
  const [old, next, again] = [await program(t, 'old'), await program(t, 'next'), await program(t, 'again')];
  const contract = await contractOf({ holdMs: 30_000 });
  const { port } = contract.listen;
  await fleet.serve(contract, [old.member]);
  value(await fleet.driver.share('web', orderFor(next.member, { percent: 0.01, readsOnly: true })));
  await old.kill();
  for (const _ of [1, 2]) assert.equal((await ask(port)).body, 'next');
  assert.equal(mustSee(await fleet.driver.tally('web')).voidBecause, 'the incumbent took no requests');
  const write = ask(port, { method: 'POST', body: 'x' });
  await isHolding(fleet);
  await fleet.serve(contract, [again.member]);
  assert.deepEqual([(await write).body, (await ask(port)).body], ['again', 'again']);
  assert.equal(mustSee(await fleet.driver.tally('web')).percent, 0.01);
});

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { TargetView } from '@idunn/authority';
import { EventStreamParser, type TargetMachine } from '@idunn/client';
import { liveMessage } from '@idunn/schemas';
import { pino } from 'pino';
import { admittedView, FakeEngine, fakeParts } from '../../testing/fake-deps.ts';
import { EventLog } from './event-log.ts';
import { LiveCopy } from './live-copy.ts';
import type { MachineParts } from './machine-routes.ts';
import { apiServer } from './server.ts';
import { targetStatusOf } from './views.ts';

const view = (target: string, streak = 0): TargetView => ({
  ...admittedView,
  target,
  continuity: { streak, nextAttemptAt: null },
});

async function fleetOf(t: TestContext, count: number) {
  const directory = await mkdtemp(join(tmpdir(), 'idunn-live-'));
  const views = new Map(Array.from({ length: count }, (_, n) => [`app-${n}`, view(`app-${n}`)]));
  const engine = new FakeEngine();
  const read: string[] = [];
  engine.targets = () => Promise.resolve([...views.values()]);
  engine.target = (target) => {
    read.push(target);
    return Promise.resolve(views.get(target) ?? null);
  };
  // Time stands still until a test lets it run: only the short pause that gathers events passes by itself.
  const time = { nowMs: 0, runs: false };
  const waiting = new Set<() => void>();
  const after = (ms: number, fire: () => void) => {
    const pass = () => {
      if (!waiting.delete(pass)) return;
      if (time.runs) time.nowMs += ms;
      fire();
    };
    waiting.add(pass);
    if (time.runs || ms < 100) setImmediate(pass);
    return () => void waiting.delete(pass);
  };
  const fake = fakeParts(engine);
  const raven = { state: 'attached' as TargetMachine['state'], tell: (): void => undefined };
  const never = () => Promise.reject(new Error('not asked here'));
  const machines: MachineParts = {
    add: never,
    remove: never,
    list: async () => ({ schema: 'idunn.machines/v1', listener: null, dropped: 0, machines: [] }),
    of: (target) => (target === 'app-2' ? { name: 'raven', state: raven.state, silentSince: null } : null),
    onChange: (tell) => void (raven.tell = tell),
  };
  const parts = { ...fake, machines, timers: { after }, clock: { ...fake.clock, monotonicMs: () => time.nowMs } };
  const events = new EventLog('life-1');
  const server = apiServer(parts, events, pino({ level: 'silent' }));
  const socketPath = join(directory, 'operator.sock');
  await server.listen({ path: socketPath });
  t.after(async () => {
    await server.close();
    await rm(directory, { recursive: true });
  });

  async function listen(lastId?: string) {
    const request = get({ socketPath, path: '/v1/live', headers: lastId ? { 'last-event-id': lastId } : {} });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const parser = new EventStreamParser();
    async function* all() {
      for await (const chunk of response.setEncoding('utf8') as AsyncIterable<string>) yield* parser.push(chunk);
    }
    const stream = all();
    return {
      close: () => request.destroy(),
      async next() {
        const { value } = await stream.next();
        assert.ok(value);
        return { ...liveMessage.parse(JSON.parse(value.data)), id: value.id ?? undefined };
      },
    };
  }
  return {
    server,
    views,
    read,
    engine,
    raven,
    listen,
    happen: (target: string) => events.append({ event: 'queued', at: '', target, transaction: 'tx-1', ahead: 0 }),
    letTimeRun() {
      time.runs = true;
      for (const pass of waiting) setImmediate(pass);
    },
  };
}

const names = ({ targets }: { targets: readonly { target: string }[] }) => targets.map(({ target }) => target);

test('a reader gets the whole status in pieces, and after an event only that target is read and sent', async (t) => {
  const fleet = await fleetOf(t, 150);
  const reader = await fleet.listen();
  const [first, second] = [await reader.next(), await reader.next()];
  assert.deepEqual([first.reset, first.complete, first.targets.length], [true, false, 100]);
  assert.deepEqual([second.reset, second.complete, second.targets.length], [undefined, true, 50]);
  assert.equal(first.fleet?.schema, 'idunn.status/v1');

  fleet.views.set('app-7', view('app-7', 1));
  fleet.happen('app-7');
  const change = await reader.next();
  assert.deepEqual([names(change), change.fleet, fleet.read], [['app-7'], undefined, ['app-7']]);
});

test('a stop by the API is sent at once, for its target or for all', async (t) => {
  const fleet = await fleetOf(t, 2);
  const reader = await fleet.listen();
  await reader.next();
  for (const [streak, target] of ['app-1', null].entries()) {
    for (const name of fleet.views.keys()) fleet.views.set(name, view(name, streak + 1));
    const payload = { kind: 'freeze', target, state: 'clear' };
    assert.equal((await fleet.server.inject({ method: 'POST', url: '/v1/stops', payload })).statusCode, 200);
    assert.deepEqual(names(await reader.next()), target === null ? ['app-0', 'app-1'] : [target]);
  }
});

test('a machine that falls silent is sent at once, and only its targets are read', async (t) => {
  const fleet = await fleetOf(t, 4);
  const reader = await fleet.listen();
  await reader.next();
  fleet.raven.state = 'silent';
  fleet.raven.tell();
  const { targets } = await reader.next();
  assert.deepEqual([targets.map(({ health }) => health), fleet.read], [['unknown'], ['app-2']]);
});

test('a change without an event arrives in its turn, and a quiet fleet sends beats', async (t) => {
  const fleet = await fleetOf(t, 90);
  const reader = await fleet.listen();
  await reader.next();
  fleet.views.set('app-89', view('app-89', 1));
  fleet.letTimeRun();
  assert.deepEqual(names(await reader.next()), ['app-89']);
  const beat = await reader.next();
  assert.deepEqual([beat.targets, beat.removed, beat.complete], [[], [], true]);
});

test('a reader that comes back gets what it missed, and one of another daemon gets all', async (t) => {
  const fleet = await fleetOf(t, 3);
  const [reader, other] = [await fleet.listen(), await fleet.listen()];
  const { id } = await reader.next();
  await other.next();
  reader.close();
  fleet.views.set('app-1', view('app-1', 1));
  fleet.views.delete('app-2');
  fleet.happen('app-1');
  fleet.happen('app-2');
  await other.next();

  const missed = await (await fleet.listen(id)).next();
  assert.deepEqual([missed.reset, names(missed), missed.removed], [undefined, ['app-1'], ['app-2']]);
  const all = await (await fleet.listen(id?.replace('life-1', 'life-0'))).next();
  assert.deepEqual([all.reset, names(all)], [true, ['app-0', 'app-1']]);
});

test('a status that cannot be read ends the stream, and the next reader starts anew', async (t) => {
  const fleet = await fleetOf(t, 1);
  const reader = await fleet.listen();
  await reader.next();
  fleet.engine.target = () => Promise.reject(new Error('the store is away'));
  fleet.happen('app-0');
  await assert.rejects(reader.next(), { code: 'ECONNRESET' });
  assert.deepEqual(names(await (await fleet.listen()).next()), ['app-0']);
});

test('a reader from before the kept removals gets all again', () => {
  const copy = new LiveCopy();
  const all = Array.from({ length: 1_002 }, (_, n) => targetStatusOf(view(`app-${n}`)));
  copy.setTargets([], all);
  const before = copy.version;
  copy.setTargets(names({ targets: all }), all.slice(0, 1));
  assert.equal(copy.since(before, '')[0]?.reset, true);
  assert.equal(copy.since(before + 1, '')[0]?.removed.length, 1_000);
});

test('targets with much to say come in messages that the parser of the stream takes', () => {
  const copy = new LiveCopy();
  const incidents = [{ code: 'code', subject: 'app', since: '', detail: 'x'.repeat(20_000), remedy: '' }];
  copy.setTargets(
    [],
    Array.from({ length: 100 }, (_, n) => ({ ...targetStatusOf(view(`app-${n}`)), incidents })),
  );
  const messages = copy.since(null, '');
  assert.equal(messages.flatMap(names).length, 100);
  for (const message of messages) assert.ok(JSON.stringify(message).length < 512 * 1024);
});

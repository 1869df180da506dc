import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ExecEnd, RunningExec } from '@idunn/host';
import { type Batch, ok, openRecordStore, randomIds, refusal, refused, systemClock } from '@idunn/kernel';
import type { Dossier } from '../../deploy/verify/dossier.ts';
import { EXEC_KINDS, keyOfExec } from './record.ts';
import { ExecRegistry } from './registry.ts';
import { createExecService, EXEC_LIMIT, type ExecDeps } from './service.ts';

const REQUEST = { target: 'notes', command: ['true'], withLease: false, terminal: null };
const ADA = { actor: 'login:ada', tenant: 'local' };
const DOSSIER = { body: { document: { activation: 'act-1' } }, plan: {} } as unknown as Dossier;

/** A store and the commands that run, which outlive each daemon that is made over them. */
async function world(t: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-exec-'));
  const clock = systemClock();
  const store = await openRecordStore({ file: join(directory, 'records.sqlite'), kinds: EXEC_KINDS, clock });
  t.after(() => store.close().then(() => rmSync(directory, { recursive: true })));
  const running = new Map<string, (end: ExecEnd) => void>();
  const ran: string[] = [];
  /** It dies before (0, 2) or after (1, 3) its first or second write. */
  const daemon = (diesAt = Number.POSITIVE_INFINITY, more: Pick<ExecDeps, 'permit'> = {}) => {
    let point = 0;
    const pass = (): void => assert.ok(point++ < diesAt, 'dead');
    const commit = async (batch: Batch) => {
      pass();
      const result = await store.commit(batch);
      pass();
      return result;
    };
    return createExecService({
      registry: new ExecRegistry({ commit, get: (key) => store.get(key), list: (...all) => store.list(...all) }, clock),
      ...more,
      ids: randomIds,
      engine: { target: async () => null },
      admitted: async () => DOSSIER,
      onFault: () => {},
      hosts: {
        local: { clearExec: async (run) => void running.delete(run) },
        on: () => ({
          upkeep: { redact: async (_target, _activation, text) => text },
          exec: {
            async start({ run }) {
              const { promise, resolve } = Promise.withResolvers<ExecEnd>();
              running.set(run, resolve);
              ran.push(run);
              const ended = promise.finally(() => running.delete(run));
              return ok({ ended, ending: new Promise(() => {}) } as RunningExec);
            },
          },
        }),
      },
    });
  };
  const told = async (): Promise<string[]> =>
    (await store.history()).map(({ kind, body }) => (body as { outcome?: string }).outcome ?? kind);
  return { daemon, running, ran, told };
}

const COURSES = [
  { runs: 0, history: [] },
  { runs: 0, history: ['exec.started', 'daemon-died'] },
  { runs: 1, history: ['exec.started', 'daemon-died'] },
  { runs: 1, history: ['exec.started', 'exited'] },
];

test('I6: with a death around each write, nothing runs unrecorded and each start gets one end', async (t) => {
  for (const [diesAt, course] of COURSES.entries()) {
    const { daemon, running, ran, told } = await world(t);
    const started = await daemon(diesAt)
      .start(REQUEST, ADA)
      .catch(() => null);
    for (const exit of running.values()) exit({ exitCode: 0, cause: null });
    if (started?.ok) await started.value.ended;
    for (const next of [daemon(0), daemon(1), daemon()]) await next.recover();
    assert.deepEqual({ runs: ran.length, history: await told() }, course);
  }
});

test('the next daemon ends a command that was left running', async (t) => {
  const { daemon, running, told } = await world(t);
  await daemon().start(REQUEST, ADA);
  await daemon().recover();
  assert.deepEqual([running.size, await told()], [0, ['exec.started', 'daemon-died']]);
});

test('I13: no command starts in a build that is revoked, also if that happens just before the commit', async (t) => {
  const { daemon, ran, told } = await world(t);
  const revoked = refused(refusal('release-revoked', 'It is revoked.'));
  assert.deepEqual(await daemon(undefined, { permit: () => revoked }).start(REQUEST, ADA), revoked);
  const changed = ok({ key: keyOfExec('build'), generation: 1 });
  await assert.rejects(daemon(undefined, { permit: () => changed }).start(REQUEST, ADA), /was not recorded/);
  assert.deepEqual([ran, await told()], [[], []]);
});

test('past the limit a command is refused, until one has ended', async (t) => {
  const { daemon, running } = await world(t);
  const service = daemon();
  const all = await Promise.all(Array.from({ length: EXEC_LIMIT + 1 }, () => service.start(REQUEST, ADA)));
  assert.deepEqual(
    all.flatMap((one) => (one.ok ? [] : [one.refusal.code])),
    ['exec-busy'],
  );
  const [first] = all;
  assert.ok(first?.ok);
  running.get(first.value.run)?.({ exitCode: 0, cause: null });
  await first.value.ended;
  assert.ok((await service.start(REQUEST, ADA)).ok);
});

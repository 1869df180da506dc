import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { EngineEvent } from '@idunn/authority';
import { ok } from '@idunn/kernel';
import { watchProjects } from './checks.ts';

test('each project is checked after the start and after each deployment, and silence closes nothing', async () => {
  const reports: string[] = [];
  const timers: (() => void)[] = [];
  let listener: (event: EngineEvent) => void = () => {};
  let loops: readonly string[] | 'silent' = ['It loops.'];
  const watch = watchProjects({
    engine: {
      reportCauses: (target, _, causes, unsure = new Set()) =>
        void reports.push(`${target}: ${[...causes.keys()].join()} / ${[...unsure].join()}`),
      subscribe(given) {
        listener = given;
        return () => {};
      },
    },
    source: 'websites',
    projects: () => ['shop'],
    checks: new Map([
      ['protection-dropped', async () => ok(['It is open.'])],
      ['redirect-loop', async () => (loops === 'silent' ? Promise.reject(new Error('silent')) : ok(loops))],
    ]),
    timers: {
      after(_, run) {
        timers.push(run);
        return () => void timers.splice(0);
      },
    },
  });
  const nextRound = async (): Promise<string | undefined> => {
    timers.pop()?.();
    await setImmediate();
    return reports.at(-1);
  };

  watch.start();
  assert.deepEqual(reports, ['shop:  / protection-dropped,redirect-loop']);
  assert.equal(await nextRound(), 'shop: protection-dropped,redirect-loop / ');
  loops = 'silent';
  listener({ event: 'outcome', target: 'shop' } as EngineEvent);
  assert.equal(await nextRound(), 'shop: protection-dropped / redirect-loop');
  loops = [];
  assert.equal(await nextRound(), 'shop: protection-dropped / ');
  await watch.stop();
});

test('a costly check runs at its interval, and after a deployment only while its incident is open', async () => {
  const timers = new Map<() => void, number>();
  let listener: (event: EngineEvent) => void = () => {};
  let [found, looks] = [[] as string[], 0];
  const watch = watchProjects({
    engine: { reportCauses: () => {}, subscribe: (given) => ((listener = given), () => {}) },
    source: 'own-data',
    projects: () => ['shop'],
    checks: new Map([['data-outside-volumes', async () => (looks++, ok(found))]]),
    everyMs: 3_600_000,
    isCostly: true,
    timers: { after: (ms, run) => (timers.set(run, ms), () => void timers.delete(run)) },
  });
  async function looksAfter(...delaysMs: readonly number[]): Promise<number> {
    for (const delayMs of delaysMs) {
      [...timers].find(([, ms]) => ms === delayMs)?.[0]();
      await setImmediate();
    }
    return looks;
  }
  const deploy = (): void => listener({ event: 'outcome', target: 'shop' } as EngineEvent);

  watch.start();
  assert.equal(await looksAfter(10_000), 1);
  deploy();
  assert.equal(await looksAfter(0), 1);
  found = ['It has uploads.'];
  assert.equal(await looksAfter(3_600_000, 0), 2);
  deploy();
  assert.equal(await looksAfter(0), 3);
  await watch.stop();
});

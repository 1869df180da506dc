import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { EngineEvent } from '@idunn/authority';
import { ok } from '@idunn/kernel';
import { watchProjects } from './incidents.ts';

test('each project is checked after the start and after each deployment, and silence closes nothing', async () => {
  const reports: string[] = [];
  const timers: (() => void)[] = [];
  let listener: (event: EngineEvent) => void = () => {};
  let loops: readonly string[] | 'silent' = ['It loops.'];
  const watch = watchProjects({
    source: 'websites',
    engine: {
      reportCauses: (target, _, causes, unsure = new Set()) =>
        void reports.push(`${target}: ${[...causes.keys()].join()} / ${[...unsure].join()}`),
      subscribe(given) {
        listener = given;
        return () => {};
      },
    },
    serving: () => ['shop'],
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

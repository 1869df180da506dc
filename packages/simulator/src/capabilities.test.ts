import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RouteCapabilities, RoutePort } from '@idunn/authority';
import { ok, seen } from '@idunn/kernel';
import { run } from './run.ts';
import { GATED, twoDeploys } from './scenario.ts';
import { ELSEWHERE, type TargetShape } from './world/sources.ts';

const EMBEDDED: TargetShape = { stores: 1, routed: true };

/** Deploys twice behind a proxy that declares one capability as given. Answers the outcomes. */
async function behind(declared: Partial<RouteCapabilities>, methods: Partial<RoutePort>, shape = EMBEDDED) {
  const capabilities = { holdsRequests: true, countsOpenRequests: true, identifiesMember: true, ...declared };
  const { results } = await run(twoDeploys('good', shape), {
    ports: (ports) => ({ ...ports, route: { ...ports.route, ...methods, capabilities } }),
  });
  return results.map((result) => result?.outcome).join();
}

for (const declared of [true, false]) {
  test(`holdsRequests ${declared}: only a proxy that can hold is asked to`, async (t) => {
    const hold = t.mock.fn(async () => ok('held' as const));
    assert.equal(await behind({ holdsRequests: declared }, { hold }), 'admitted,admitted');
    assert.equal(hold.mock.callCount() > 0, declared);
  });

  test(`countsOpenRequests ${declared}: only a real count of zero ends a wait`, async (t) => {
    const [open, drain] = [t.mock.fn(async () => seen(0)), t.mock.fn(async () => seen(0))];
    assert.equal(await behind({ countsOpenRequests: declared }, { open, drain }, GATED), 'admitted,admitted');
    assert.deepEqual([open.mock.callCount() > 1, drain.mock.callCount() > 1], [!declared, !declared]);
  });

  test(`protectsOpenRequests ${declared}: without it open requests are awaited, and not for ever`, async (t) => {
    const [open, drain] = [t.mock.fn(async () => seen(1)), async () => seen(0)];
    assert.equal(await behind({ protectsOpenRequests: declared }, { open, drain }), 'admitted,admitted');
    assert.equal(open.mock.callCount() > 0, !declared);
  });

  test(`identifiesMember ${declared}: the member counts only if the proxy can see it`, async () => {
    const observe = async () => seen({ ...ELSEWHERE, status: 200, body: null });
    assert.equal((await behind({ identifiesMember: declared }, { observe })).includes('admitted'), !declared);
  });
}

test('canGate: without it a gated plan is refused before anything starts, and others deploy', async () => {
  const capabilities = { provesAllProcessesGone: true, canGate: false, survivesReboot: false };
  const deploy = (shape: TargetShape) =>
    run(twoDeploys('good', shape), { ports: (ports) => ({ ...ports, workload: { ...ports.workload, capabilities } }) });
  const { results, world } = await deploy(GATED);
  assert.equal(results[0]?.refusal?.code, 'gate-unsupported');
  assert.equal(world.processes.size, 0);
  assert.equal((await deploy(EMBEDDED)).results[1]?.outcome, 'admitted');
});

test('without their ports, companions and jobs are refused before anything starts, and others deploy', async () => {
  const deploy = (shape: TargetShape) =>
    run(twoDeploys('good', shape), {
      ports: ({ jobs: _jobs, workload: { startCompanion: _start, ...workload }, ...ports }) => ({ ...ports, workload }),
    });
  const job = { cron: '* * * * *', overlap: 'skip', timeoutMs: 1_000, takesMs: 1 } as const;
  for (const further of [{ worker: 'restart-process' }, { job }] as const) {
    const { results, world } = await deploy({ ...EMBEDDED, ...further });
    assert.deepEqual([results[0]?.refusal?.code, world.processes.size], ['join-unsupported', 0]);
  }
  assert.equal((await deploy(EMBEDDED)).results[1]?.outcome, 'admitted');
});

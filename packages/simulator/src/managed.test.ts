import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import { run } from './run.ts';
import { GATED, NO_FAULTS, twoDeploys } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { refOf, type TargetShape } from './world/sources.ts';

const EMBEDDED: TargetShape = { stores: 1, routed: true };

for (const [kind, shape] of Object.entries({ embedded: EMBEDDED, gated: GATED })) {
  test(`I4: an ${kind} candidate whose unit was changed is not admitted, and the incumbent serves on`, async () => {
    let first: string | undefined;
    const { results, world } = await run(twoDeploys('good', shape), {
      ports: (ports) => ({
        ...ports,
        workload: {
          ...ports.workload,
          async observe(handle, release) {
            const observed = await ports.workload.observe(handle, release);
            first ??= handle.activation;
            if (observed.kind !== 'seen' || handle.activation === first) return observed;
            return seen({ ...observed.value, changed: 'its unit was changed' });
          },
        },
      }),
    });
    assert.deepEqual([results[0]?.outcome, results[1]?.refusal?.code], ['admitted', 'runtime-identity-mismatch']);
    const living = [...world.processes.values()].filter(({ alive }) => alive).map(({ id }) => id);
    assert.deepEqual(living, [first]);
  });
}

test('I4, I10: status shows how a manager disagrees, and that it is away', async () => {
  let answer: Evidence<string> = absent;
  const simulation = new Simulation(
    { ...NO_FAULTS, seed: 5, shapes: { app: EMBEDDED }, deploys: [] },
    { ports: (ports) => ({ ...ports, workload: { ...ports.workload, disagreement: async () => answer } }) },
  );
  simulation.begin();
  const up = {
    kind: 'up',
    target: 'app',
    ref: refOf('good', 1),
    operationId: 'up',
    actor: 'ada',
    tenant: 'local',
  } as const;
  const taken = await simulation.ask((engine) => engine.submit(up));
  assert.ok(taken.ok);
  await simulation.resultOf(taken.value.transaction);
  const shown = async (said: Evidence<string>): Promise<string> => {
    answer = said;
    const view = await simulation.ask((engine) => engine.target('app'));
    const all = [...(view?.incarnations[0]?.disagreements ?? []), ...(view?.incidents ?? [])];
    return all.map(({ code, detail }) => `${code}: ${detail}`).join();
  };
  assert.equal(await shown(absent), '');
  assert.equal(
    await shown(seen('it was changed')),
    'runtime-identity-mismatch: it was changed; idunn restart replaces it',
  );
  assert.equal(await shown(unknown('no bus')), 'manager-unreachable: no bus');
});

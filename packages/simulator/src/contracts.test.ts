import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contracting, pairBetween } from './contract-scenarios.ts';
import { about } from './mutants/revocations.ts';
import { buildOf } from './revoker.ts';
import { run } from './run.ts';
import type { Scenario } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { disruptions } from './sweep.ts';
import { STRIDE } from './testing/stride.ts';

/** How each deployment ended, in a run that breaks nothing. */
async function ends(scenario: Scenario): Promise<string[]> {
  const { violations, results } = await run(scenario);
  assert.deepEqual(violations, []);
  return results.map((result) => result?.refusal?.code ?? result?.outcome ?? 'open');
}

test('a contract may stay or grow; one that breaks, goes or has no verdict is refused', async () => {
  const ended = await ends(contracting(1, 2, 6, 5, 4, 3));
  const refusals = ['contract-uncomparable', 'contract-uncomparable', 'contract-breaking'];
  assert.deepEqual(ended, ['admitted', 'admitted', ...refusals, 'admitted']);
});

test('equal documents need no checker, nor does a first or a new one, or a pair that is allowed', async () => {
  const { results } = await run(contracting(5, 1, 2, { revision: 4, allows: [2, 4] }), {
    ports: (ports) => ({ ...ports, contracts: { check: () => assert.fail('the checker ran') } }),
  });
  assert.deepEqual(
    results.map((result) => result?.outcome),
    ['admitted', 'admitted', 'admitted', 'admitted'],
  );
});

test('the named pair allows that change in that direction only, and the log says who did', async () => {
  const allows = [1, 4] as const;
  const { results, violations, world } = await run(
    contracting(1, 4, { revision: 7, allows }, { revision: 4, allows }, { revision: 1, rollback: true, allows }),
  );
  assert.deepEqual(violations, []);
  assert.deepEqual(results[1]?.refusal?.detail, { pair: pairBetween(allows), checkers: { api: ['breaking'] } });
  assert.match(results[2]?.refusal?.reason ?? '', /names another pair/);
  assert.deepEqual([results[3]?.outcome, results[4]?.refusal?.code], ['admitted', 'contract-breaking']);
  const notes = world.ledger.of('told-phase').map(({ note }) => note);
  assert.ok(notes.includes(`ada allowed ${pairBetween(allows)}, a change of contracts: api`));
});

test('a rollback compares from what serves to what it returns to', async () => {
  const back = { revision: 1, rollback: true };
  const ended = await ends(contracting(1, 3, back, { ...back, allows: [3, 1] }));
  assert.deepEqual(ended.slice(2), ['contract-breaking', 'admitted']);
});

test('a revocation whose rollback would break ends with the command that allows it', async () => {
  const simulation = new Simulation({ ...contracting(1, 3), revocationOrders: [about(3, 'replace', 1_500)] });
  await simulation.run();
  const instance = await simulation.ask((engine) => engine.releases.show(buildOf('app', 'good/3')));
  const command = new RegExp(` idunn rollback app --to \\w+ --allow-breaking ${pairBetween([3, 1])}$`);
  assert.match(instance.ok ? (instance.value.failure?.remedy ?? '') : instance.refusal.code, command);
});

test('a target that is down is held to the build that served last', async () => {
  const orders = [{ kind: 'down', target: 'app', atMs: 300 }] as const;
  assert.deepEqual(await ends({ ...contracting(1, 4, 3), orders }), ['admitted', 'contract-breaking', 'admitted']);
});

test('I9: a restart and the way back of a handover compare nothing', async () => {
  let checks = 0;
  const scenario = contracting(1, { revision: 3, behaviour: 'never-active' });
  const later = {
    kills: [{ target: 'app', atMs: 6_000 }],
    orders: [{ kind: 'restart', target: 'app', atMs: 9_000 }],
  } as const;
  const { results, violations } = await run(
    { ...scenario, ...later },
    {
      ports: ({ contracts = assert.fail('no port'), ...ports }) => ({
        ...ports,
        contracts: {
          check(...asked) {
            checks += 1;
            return contracts.check(...asked);
          },
        },
      }),
    },
  );
  assert.deepEqual([violations, results[1]?.outcome, checks], [[], 'rolled-back', 1]);
});

test('I6: wherever the daemon dies, a break is refused, and an allowed one admitted', async () => {
  for (const [last, outcome] of [
    [4, 'aborted'],
    [{ revision: 4, allows: [1, 4] }, 'admitted'],
  ] as const) {
    const struck = await disruptions(contracting(1, last), 'death', outcome === 'aborted' ? 1 : STRIDE);
    assert.deepEqual(
      struck.flatMap(({ violations }) => violations),
      [],
    );
    assert.deepEqual([...new Set(struck.map((one) => one.outcome))], [outcome]);
    assert.ok(struck.some(({ phase }) => phase === 'sealed'));
  }
});

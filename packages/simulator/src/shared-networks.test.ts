import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from './run.ts';
import { NO_FAULTS, type Scenario } from './scenario.ts';
import { Simulation } from './simulation.ts';
import { pointsTried } from './sweep.ts';
import { STRIDE } from './testing/stride.ts';

const LINK = { kind: 'bootstrap', capability: 'db', schema: 'link', provider: 'db' } as const;
const deploy = (target: string, atMs: number, revision = 1) => ({ target, atMs, behaviour: 'good', revision }) as const;

/** `app` needs `db` over a network, which the revisions 2 and 3 of `db` share. */
function sharing(...deploys: Scenario['deploys']): Scenario {
  const dependencies = [{ ...LINK, link: { port: 0, through: ['network backend'] } }];
  const shapes = {
    app: { stores: 1, routed: true, graph: { dependencies, after: [], before: [], conflicts: [] } },
    db: { stores: 1, routed: true, sharesAt: [2, 3] },
  };
  return { ...NO_FAULTS, seed: 1, shapes, deploys };
}

async function ends(scenario: Scenario): Promise<string[]> {
  const { violations, results } = await run(scenario);
  assert.deepEqual(violations, []);
  return results.map((result) => result?.refusal?.reason ?? result?.outcome ?? 'open');
}

/** The targets in the order in which their processes started. */
async function starts(scenario: Scenario): Promise<string[]> {
  const simulation = new Simulation(scenario);
  assert.deepEqual((await simulation.run()).violations, []);
  const { ledger, activations } = simulation.world;
  return ledger.entries.flatMap((one) =>
    one.kind === 'started' ? (activations.get(one.activation)?.target ?? []) : [],
  );
}

/** Checks the order of the starts at each crash point. The checkers know no openings, and let any restart pass. */
async function sweepStarts(scenario: Scenario, order: RegExp): Promise<void> {
  for (const crashAt of pointsTried(1, (await run(scenario)).points, STRIDE))
    assert.match(`${crashAt}: ${(await starts({ ...scenario, crashAt })).join(' ')}`, order);
}

test('a consumer starts only once its provider has joined the network, wherever the daemon dies', async () => {
  const scenario = sharing(deploy('db', 10), deploy('app', 300), deploy('db', 500, 2));
  assert.deepEqual(await starts(scenario), ['db', 'db', 'app']);
  await sweepStarts(scenario, /: db( db)+( app)+$/);
});

test('a consumer does not start beside a provider that never joins', async () => {
  const ended = await ends(sharing(deploy('db', 10), deploy('app', 300)));
  assert.match(ended[1] ?? '', /db does not share the network backend/);
});

test('a provider is deployed without a restart of its consumer, and may not leave the network', async () => {
  const scenario = sharing(deploy('db', 10, 2), deploy('app', 300), deploy('db', 1_000, 3), deploy('db', 2_000, 4));
  assert.match((await ends(scenario))[3] ?? '', /is needed .* by app, and this release does not share the network/);
  assert.deepEqual(await starts(scenario), ['db', 'app', 'db']);
  await sweepStarts({ ...scenario, deploys: scenario.deploys.slice(0, -1) }, /: db.* app/);
});

test('I9: a provider’s crash leaves its consumer alone, and after a boot the provider starts first', async () => {
  const both = sharing(deploy('db', 10, 2), deploy('app', 300));
  const scenario = { ...both, kills: [{ target: 'db', atMs: 900 }], reboots: [{ atMs: 3_000 }] };
  assert.deepEqual(await starts(scenario), ['db', 'app', 'db', 'db', 'app']);
  await sweepStarts(scenario, / app( db)+( app)+$/);
});

import assert from 'node:assert/strict';
import { type Report, run } from '../run.ts';
import type { Scenario } from '../scenario.ts';
import type { Broken } from '../simulation.ts';
import { digestOf } from '../world/sources.ts';

/** The replies to `revoke`, `retire` and `admit`, in order. */
export const answers = ({ world }: Report): string[] =>
  world.ledger.of('build-status').map(({ said, code }) => code ?? said);

export const endings = ({ results }: Report): (string | undefined)[] =>
  results.map((result) => result?.refusal?.code ?? result?.outcome);

/** The ref of each running process. */
export const running = ({ world }: Pick<Report, 'world'>): (string | undefined)[] =>
  [...world.processes.values()]
    .filter(({ alive }) => alive)
    .map(({ activation }) => world.sealedAs.get(activation.incarnation))
    .map((sealed) => [...world.refs].find(([commit]) => digestOf(`executable ${commit}`) === sealed)?.[1]);

/** Runs a scenario, and asserts that no checker finds a violation. */
export async function sound(scenario: Scenario, broken: Broken = {}): Promise<Report> {
  const report = await run(scenario, broken);
  assert.deepEqual(
    report.violations,
    [],
    JSON.stringify([scenario.shapes, scenario.revocationOrders, report.violations]),
  );
  return report;
}

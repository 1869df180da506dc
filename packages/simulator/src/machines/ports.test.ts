import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../run.ts';
import { twoDeploys } from '../scenario.ts';

for (const [behaviour, outcome] of [
  ['good', 'admitted'],
  ['exits-after-grant', 'rolled-back'],
] as const) {
  test(`a target on another machine is ${outcome} through the ports of that machine alone`, async () => {
    const askedHere = new Set<string | symbol>();
    const idle = <Port extends object>(port: Port): Port =>
      new Proxy(port, { get: (_, name) => (name === 'scale' ? undefined : () => void askedHere.add(name)) });
    const { results, violations } = await run(twoDeploys(behaviour), {
      ports({ release, workload, channel, lease, route, ...shared }) {
        const raven = { release, workload, channel, lease, route };
        const here = {
          release: idle(release),
          workload: idle(workload),
          channel: idle(channel),
          lease: idle(lease),
          route: idle(route),
        };
        return { ...shared, machineOf: () => 'raven', on: (name) => (name === 'raven' ? raven : here) };
      },
    });
    assert.deepEqual(violations, []);
    assert.equal(results[1]?.outcome, outcome);
    // The engine lists its own machine's launches once, at its start.
    assert.deepEqual([...askedHere], ['subscribe', 'launched', 'collect']);
  });
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RouteCapabilities, RoutePort, RouteState } from '@idunn/authority';
import { seen, unknown } from '@idunn/kernel';
import { CALM, GATED, twoDeploys } from './scenario.ts';
import { type Broken, Simulation } from './simulation.ts';
import { sweep } from './sweep.ts';
import { ELSEWHERE, refOf } from './world/sources.ts';

const EMBEDDED = { stores: 1, routed: true };
const ALL: RouteCapabilities = { holdsRequests: true, countsOpenRequests: true, identifiesMember: true };

/** The port as a whole can do everything; the proxy of this route really lacks one thing, and says so. */
function lacking(capability: keyof RouteCapabilities, onHold: () => never): Broken {
  const methods = (route: RoutePort): Partial<RoutePort> =>
    ({
      holdsRequests: { hold: onHold },
      countsOpenRequests: { open: async () => seen(0), drain: async () => seen(0) },
      protectsOpenRequests: {},
      identifiesMember: {
        async observe(...asked: Parameters<RoutePort['observe']>) {
          const observed = await route.observe(...asked);
          return observed.kind === 'seen' ? seen({ ...observed.value, incarnation: ELSEWHERE.incarnation }) : observed;
        },
      },
    })[capability];
  const capabilitiesOf: RoutePort['capabilitiesOf'] = ({ proxy }) => ({ ...ALL, [capability]: proxy === undefined });
  return { ports: (ports) => ({ ...ports, route: { ...ports.route, ...methods(ports.route), capabilitiesOf } }) };
}

for (const [capability, shape, behaviour, outcome] of [
  ['holdsRequests', EMBEDDED, 'good', 'admitted'],
  ['countsOpenRequests', GATED, 'good', 'admitted'],
  ['identifiesMember', EMBEDDED, 'good', 'admitted'],
  ['protectsOpenRequests', EMBEDDED, 'good', 'admitted'],
  ['holdsRequests', EMBEDDED, 'says-failed', 'rolled-back'],
] as const) {
  test(`I6: a route without ${capability} ends ${outcome} after a death at every step`, async (t) => {
    const hold = t.mock.fn((): never => assert.fail('it cannot hold'));
    const swept = await sweep(twoDeploys(behaviour, { ...shape, proxied: true }), lacking(capability, hold));
    assert.deepEqual(swept.failing.map(({ report }) => report.violations).slice(0, 1), []);
    assert.deepEqual([[...swept.outcomes], hold.mock.callCount()], [[outcome], 0]);
  });
}

test('a proxy that is down, lags or was edited is an incident until it is over, though it tells nothing', async () => {
  let trouble: 'down' | NonNullable<RouteState['amiss']>['kind'] | null = null;
  const over = (route: RoutePort): RoutePort => ({
    ...route,
    async read(name) {
      const served = await route.read(name);
      if (trouble === null || served.kind !== 'seen') return served;
      return trouble === 'down'
        ? unknown('no answer')
        : seen({ ...served.value, amiss: { kind: trouble, because: '' } });
    },
  });
  const scenario = { ...CALM, seed: 3, shapes: { app: { ...EMBEDDED, proxied: true } }, deploys: [] } as const;
  const simulation = new Simulation(scenario, { ports: (ports) => ({ ...ports, route: over(ports.route) }) });
  simulation.begin();
  const command = { kind: 'up', target: 'app', ref: refOf('good', 1), operationId: 'o', actor: 'ada' } as const;
  const up = await simulation.ask((engine) => engine.submit({ ...command, tenant: 'local' }));
  assert.ok(up.ok);
  assert.equal((await simulation.resultOf(up.value.transaction)).outcome, 'admitted');
  const view = () => simulation.ask((engine) => engine.target('app'));
  assert.deepEqual((await view())?.drivers?.route, { name: 'nginx', ...ALL });
  for (const [kind, code] of [
    ['down', 'proxy-unreachable'],
    ['lagging', 'proxy-lagging'],
    ['edited', 'proxy-edited'],
  ] as const) {
    trouble = kind;
    assert.deepEqual(
      (await view())?.incidents.map((one) => one.code),
      [code],
      'status says it at once',
    );
    await simulation.pass(10_000);
    simulation.crash('for the test');
    await simulation.pass(10_000);
    trouble = null;
    await simulation.pass(10_000);
    assert.deepEqual((await view())?.incidents, []);
    const told = simulation.told.flatMap((one) => (one.event === 'incident' && one.code === code ? [one.state] : []));
    assert.deepEqual(told, ['opened', 'closed']);
  }
});

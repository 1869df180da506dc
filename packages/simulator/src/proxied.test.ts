import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RouteCapabilities, RoutePort, RouteState } from '@idunn/authority';
import { refusal, refused, seen, unknown } from '@idunn/kernel';
import { run } from './run.ts';
import { ALONE, GATED, NO_FAULTS, twoDeploys } from './scenario.ts';
import { type Broken, Simulation } from './simulation.ts';
import { sweep } from './sweep.ts';
import { STRIDE } from './testing/stride.ts';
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
  ['protectsOpenRequests', ALONE, 'good', 'admitted'],
  ['holdsRequests', EMBEDDED, 'says-failed', 'rolled-back'],
] as const) {
  test(`I6: a route without ${capability} ends ${outcome} after a death at any step`, async (t) => {
    const hold = t.mock.fn((): never => assert.fail('it cannot hold'));
    const swept = await sweep(twoDeploys(behaviour, { ...shape, proxied: true }), lacking(capability, hold), STRIDE);
    assert.deepEqual(swept.failing.map(({ report }) => report.violations).slice(0, 1), []);
    assert.deepEqual([[...swept.outcomes], hold.mock.callCount()], [[outcome], 0]);
  });
}

test('I3: what cannot overlap is not given the port that a proxy still sends to', async () => {
  const spared: boolean[] = [];
  const { results } = await run(twoDeploys('good', { ...ALONE, proxied: true }), {
    ports(ports) {
      const mint: typeof ports.workload.mint = async (request) => {
        const served = await ports.route.read('app');
        const members = served.kind === 'seen' ? served.value.members : [];
        spared.push(...members.map(({ backend }) => request.takenPorts.includes(backend.port)));
        return ports.workload.mint(request);
      };
      return { ...ports, workload: { ...ports.workload, mint } };
    },
  });
  assert.deepEqual([results[1]?.outcome, [...new Set(spared)]], ['admitted', [true]]);
});

for (const code of ['nginx-configuration-refused', 'proxy-edited'] as const) {
  test(`I7: what cannot overlap is not stopped for a route that meets ${code}`, async () => {
    const { results, world } = await run(twoDeploys('good', { ...ALONE, proxied: true }), {
      ports(ports) {
        const stage: RoutePort['stage'] = async (target, contract, members) => {
          const served = await ports.route.read('app');
          const serving = served.kind === 'seen' ? served.value.members[0]?.incarnation : undefined;
          const isNew = serving !== undefined && members.some(({ incarnation }) => incarnation !== serving);
          return isNew ? refused(refusal(code, 'No.')) : ports.route.stage(target, contract, members);
        };
        return { ...ports, route: { ...ports.route, stage } };
      },
    });
    assert.equal(results[1]?.refusal?.code, code);
    assert.deepEqual(
      [...world.processes.values()].map(({ alive }) => alive),
      [true],
    );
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
  const scenario = { ...NO_FAULTS, seed: 3, shapes: { app: { ...EMBEDDED, proxied: true } }, deploys: [] } as const;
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

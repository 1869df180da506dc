import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RoutePort } from '@idunn/authority';
import { LONG_HOLD_MS } from '@idunn/config';
import { seen } from '@idunn/kernel';
import { run } from './run.ts';
import { ALONE, GATED, twoDeploys } from './scenario.ts';
import { sweep } from './sweep.ts';

const STRIDE = 5;

/** One request never ends. `waits` gets what each hold allows. */
function withSlowRequest(waits: Set<number | undefined>): NonNullable<Parameters<typeof run>[1]> {
  const routeOn = (route: RoutePort): RoutePort => ({
    ...route,
    openOlderThan: async () => seen(1),
    quiesce: async () => seen(1),
    hold(name, termMs, options) {
      waits.add(options?.waitMs);
      return route.hold(name, termMs, options);
    },
  });
  return { ports: (ports) => ({ ...ports, route: routeOn(ports.route) }) };
}

for (const [name, shape, behaviour, outcome] of [
  ['gated', GATED, 'good', 'admitted'],
  ['gated', GATED, 'exits-after-grant', 'rolled-back'],
  ['stop-then-start', ALONE, 'good', 'admitted'],
] as const) {
  test(`I6: ${name} with a slow request and the default hold ends ${outcome} after a death at any step`, async () => {
    const waits = new Set<number | undefined>();
    const swept = await sweep(twoDeploys(behaviour, { ...shape, defaultHold: true }), withSlowRequest(waits), STRIDE);
    assert.deepEqual(swept.failing.map(({ report }) => report.violations).slice(0, 1), []);
    assert.deepEqual([[...swept.outcomes], waits.has(LONG_HOLD_MS)], [[outcome], true]);
  });
}

test('the next daemon reports the requests of a hold that the dead one began', async () => {
  const scenario = twoDeploys('good', GATED);
  const faultless = await run(scenario);
  for (let crashAt = (faultless.begun.at(-1) ?? 0) + 1; crashAt <= faultless.points; crashAt += 2) {
    const result = (await run({ ...scenario, crashAt })).results.at(-1);
    assert.deepEqual([crashAt, result?.requests.measured, result?.pause?.holdMs], [crashAt, undefined, 400]);
  }
});

test('a deadline that is hit names its setting and its file', async () => {
  const remedyOf = async (behaviour: Parameters<typeof twoDeploys>[0]) =>
    (await run(twoDeploys(behaviour))).results.at(-1)?.refusal?.remedy ?? '';
  assert.match(await remedyOf('never-warms'), /deadlines.warming_ms = 1500 in bindings\/app.toml/);
  assert.match(await remedyOf('never-active'), /deadlines.ready_ms = 1000/);
  assert.match(await remedyOf('redirects-for-ever'), /deadlines.route_ms = 1000/);
});

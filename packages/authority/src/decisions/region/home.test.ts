import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OLD } from '../../testing/samples.ts';
import { decideContinuity } from '../restart/continuity.ts';
import { dead } from '../testing/continuity.ts';
import { HOMES, REGIONAL } from '../testing/region.ts';
import { whyNotClaimed, whyNotHome } from './home.ts';

const plan = REGIONAL[OLD.subject.plan] ?? OLD.plan;
const standings = [HOMES.here, HOMES.unclaimed, HOMES.moving, HOMES.elsewhere, HOMES.unknown, undefined];

test('R1: a command runs at the home or without one; an unknown home blocks only a regional plan', () => {
  const codes = (regional: boolean) => standings.map((home) => whyNotHome('app', home, regional)?.code ?? null);
  assert.deepEqual(codes(true), [null, null, 'service-moving', 'service-elsewhere', 'home-unknown', 'region-missing']);
  assert.deepEqual(codes(false), [null, null, 'service-moving', 'service-elsewhere', null, null]);
  assert.match(whyNotHome('app', HOMES.elsewhere, true)?.remedy ?? '', /on web2/);
});

test('R1: a grant of a plan with region needs the claim itself, and of any other plan none', () => {
  assert.deepEqual(
    standings.filter((home) => whyNotClaimed('app', home, plan) === null),
    [HOMES.here],
  );
  assert.ok(standings.every((home) => whyNotClaimed('app', home, OLD.plan) === null));
});

test('continuity waits for the claim, which is an incident only where no region will bring the service back', () => {
  const decided = standings.map((home) => {
    const decision = decideContinuity(dead({ plan, home }));
    return decision.kind === 'rest' ? decision.concerns.length : decision.kind;
  });
  assert.deepEqual(decided, ['persist', 1, 0, 0, 0, 1]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '@idunn/kernel';
import type { Caller } from '@idunn/machine';
import { pointsTried } from '../sweep.ts';
import { running } from '../testing/revocations.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import { INJECTED_FAULTS, ProtocolRun, type ProtocolScript } from './testing/protocol.ts';
import { scriptOf, THERE } from './testing/script.ts';

const LEFT = { up: ['good/2'], death: ['good/1'], rollback: ['good/1'], down: [] };
const SHAPES = {
  'with state': THERE,
  gated: { ...THERE, attended: true },
  'stop-then-start': { ...THERE, alone: true },
};

async function judged(script: ProtocolScript) {
  const run = new ProtocolRun(script);
  const report = await run.sim.run();
  return { run, report, said: [...run.broken, ...report.violations.map(({ of, detail }) => `${of}: ${detail}`)] };
}

/** For each fault, the counts which show that it reached the protocol. */
const SIGNS: Record<(typeof INJECTED_FAULTS)[number], (run: ProtocolRun) => readonly number[]> = {
  storm: (run) => [run.network.counts.lost, run.dropped('out-of-order'), run.dropped('other-session')],
  reset: ({ counts }) => [counts.sessions - 1],
  delay: ({ counts }) => [counts.late],
  cut: ({ counts }) => [counts.givenUp],
  'half-close': ({ counts }) => [counts.neverBegun],
  'hub-crash': ({ sim }) => [sim.world.ledger.of('crash').length],
  'agent-restart': ({ counts }) => [counts.givenUp],
};

for (const [kind, shape] of Object.entries(SHAPES).slice(0, EVERY_POINT ? undefined : 1)) {
  for (const command of EVERY_POINT ? (['up', 'death', 'rollback', 'down'] as const) : (['up'] as const)) {
    const scenario = scriptOf(command, shape);
    let faultless: ReturnType<typeof judged> | undefined;
    for (const what of EVERY_POINT ? INJECTED_FAULTS : (['storm', 'delay', 'hub-crash', 'agent-restart'] as const)) {
      test(`I1, I9: ${command} of a target ${kind} comes to its end over the real protocol: ${what}`, async () => {
        const { run: whole, said: amiss } = await (faultless ??= judged({ scenario, injectedFaults: [] }));
        assert.deepEqual([amiss, whole.network.counts.dials], [[], 1]);
        // In the narrow form a fault meets only the move of the lease.
        const swap = whole.points.indexOf(what === 'agent-restart' ? 'after lease.swap' : 'before lease.swap') + 1;
        const signs: (readonly number[])[] = [];
        for (const point of EVERY_POINT ? pointsTried(1, whole.points.length, 1) : [swap]) {
          const { run, report, said } = await judged({ scenario, injectedFaults: [{ what, point }] });
          const at = `at ${point} (${whole.points[point - 1]})`;
          assert.deepEqual([said, run.counts.struck, running(report)], [[], 1, LEFT[command]], at);
          signs.push(SIGNS[what](run));
        }
        assert.ok(
          signs.some((counts) => counts.every((count) => count > 0)),
          `it met nothing: ${signs.join(' ')}`,
        );
      });
    }
  }
}

test('an agent that lets no call expire is caught', async () => {
  const { said } = await judged({
    scenario: scriptOf('up'),
    injectedFaults: [{ what: 'half-close', point: 1 }],
    responderClock: (clock) => ({ ...clock, monotonicMs: () => 0, wallMs: () => 0 }),
  });
  assert.match(said.join('\n'), /was begun after the hub gave it up/);
});

test('I1: a hub that takes the answer of an earlier session for that to its stop is caught', async () => {
  const credulous = (caller: Caller): Caller => {
    let earlier: Promise<Json> | undefined;
    let sessions = 0;
    caller.onStanding(() => void (sessions += 1));
    function call(...asked: Parameters<Caller['call']>): Promise<Json> {
      if (!asked[0].method.endsWith('workload.stop')) return caller.call(...asked);
      const answer = (sessions > 1 ? earlier : undefined) ?? caller.call(...asked);
      earlier = sessions > 1 ? undefined : answer;
      return answer;
    }
    return { ...caller, call };
  };
  const scenario = scriptOf('rollback', SHAPES.gated);
  const { said } = await judged({ scenario, injectedFaults: [{ what: 'reset', point: 1 }], caller: credulous });
  assert.match(said.join('\n'), /^I1: /m);
});

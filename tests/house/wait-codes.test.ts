import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Decision, type DeployEvidence, decide, type EnginePorts, effectKey } from '@idunn/authority';
import { absent, refusal, refused, seen } from '@idunn/kernel';
import { type WaitCode } from '@idunn/kernel/messages';
import { run, type Scenario, twoDeploys } from '@idunn/simulator';

const ROUTED = { stores: 1, routed: true };
const ROLLOUT = { by: 'client', stages: [{ share: 25, windowMs: 500 }], minRequests: 1, settleMs: 1 } as const;
const PASS = { success: 0.5, successDrop: null, clientErrorsRise: null, p95Ratio: null };

function withDeploy(scenario: Scenario, more: Partial<Scenario['deploys'][number]>): Scenario {
  const third = { target: 'app', atMs: 3_000, behaviour: 'good', revision: 3, ...more } as const;
  return { ...scenario, deploys: [...scenario.deploys, third] };
}

const UNMODIFIED = twoDeploys('good', { ...ROUTED, attended: true });
const SCENARIOS: readonly Scenario[] = [
  withDeploy(twoDeploys('good'), { revision: 1, rollback: true }),
  withDeploy(twoDeploys('good', { ...ROUTED, migration: {} }), { newSchema: true }),
  UNMODIFIED,
  twoDeploys('good', { ...ROUTED, attended: true, migration: { everyRelease: true, changesIn: [] } }),
  {
    ...twoDeploys('good', { stores: 0, routed: true, rollout: { ...ROLLOUT, pass: PASS } }),
    answering: { 'good/2': { errorRate: 1 } },
  },
  {
    ...twoDeploys('good', { ...ROUTED, region: true }),
    home: {
      target: 'app',
      moves: [
        { atMs: 900, what: 'leaves' },
        { atMs: 1_500, what: 'arrives' },
      ],
    },
  },
];

/** A request that never ends, and a proxy that holds none and ends no share. */
const troubled = ({ route, ...ports }: EnginePorts): EnginePorts => ({
  ...ports,
  route: {
    ...route,
    capabilities: { holdsRequests: false, countsOpenRequests: true, identifiesMember: true },
    open: async () => seen(1),
    drain: async () => seen(1),
    share: async (name, order) =>
      order === null || route.share === undefined ? refused(refusal('driver-fault', 'No.')) : route.share(name, order),
  },
});

/** A request that never ends, behind a proxy that holds the others. */
const busy = ({ route, ...ports }: EnginePorts): EnginePorts => ({
  ...ports,
  route: { ...route, open: async () => seen(1) },
});

/** The same evidence, with some values in one part replaced. */
const edited = (
  evidence: DeployEvidence,
  part: 'answers' | 'slots',
  change: (key: string, value: object) => unknown,
) => ({
  ...evidence,
  [part]: JSON.parse(JSON.stringify(evidence[part]), change) as unknown,
});

/** What the simulator leaves out: a late observer, pod or receipt, an unasked variable, and a slow effect. */
const variants = (evidence: DeployEvidence, decision: Decision): DeployEvidence[] => [
  { ...evidence, observer: absent },
  { ...evidence, pods: seen({ wanted: 1, pods: [] }) },
  edited(evidence, 'slots', (key, value) => (key === 'ready' ? null : value)),
  ...(decision.kind === 'persist' && decision.state.phase === 'materialized'
    ? [edited(evidence, 'answers', (key, value) => (key === 'value' ? withUnasked(value) : value))]
    : []),
  ...(decision.kind === 'act' ? [{ ...evidence, running: [effectKey(decision.effect)] }] : []),
];

const withUnasked = (answer: { plan?: object }): object => ({ ...answer, plan: { ...answer.plan, unasked: ['X'] } });

/** The rollout of these scenarios needs no operator. */
const CODES: readonly WaitCode[] = [
  'plan',
  'tree',
  'seal',
  'rehearsal',
  'migration-rehearsal',
  'replay',
  'drain',
  'backup',
  'first-report',
  'pods',
  'active',
  'observer-confirmation',
  'observer-start',
  'rollout-window',
];

test('the decisions give their waits the codes that clients look for', async () => {
  const given = new Set<WaitCode | undefined>();
  const listening: typeof decide = (tx, evidence) => {
    const decision = decide(tx, evidence);
    for (const one of [decision, ...variants(evidence, decision).map((other) => decide(tx, other))]) {
      if (one.kind === 'wait') given.add(one.code);
    }
    return decision;
  };
  for (const scenario of SCENARIOS) {
    await run(scenario, { decide: listening });
    await run(scenario, { decide: listening, ports: troubled });
  }
  await run(UNMODIFIED, { decide: listening, ports: busy });
  const replay = async () => refused(refusal('driver-fault', 'No.'));
  await run(UNMODIFIED, { decide: listening, ports: (ports) => ({ ...ports, replay }) });
  const missing = CODES.filter((code) => !given.has(code));
  assert.deepEqual(missing, []);
});

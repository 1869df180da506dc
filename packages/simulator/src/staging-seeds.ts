import type { RolloutPolicy } from '@idunn/config';
import type { RolloutVerb, Scenario } from './scenario.ts';
import { dice } from './seed.ts';
import { refOf } from './world/sources.ts';
import type { Answering } from './world/traffic.ts';

/** Stages use a separate random stream, so that most seeds keep their scenario. */
const STREAM_SALT = 0x57a6;

/** Two short stages, for scenarios that run many times. */
export const BRIEF: RolloutPolicy = {
  by: 'request',
  stages: [
    { share: 30, windowMs: 300 },
    { share: 50, windowMs: 200 },
  ],
  minRequests: 8,
  settleMs: 100,
  pass: { success: 0.95, successDrop: null, clientErrorsRise: 0.1, p95Ratio: 2 },
};

const VERBS: readonly RolloutVerb[] = ['pause', 'resume', 'resume', 'advance', 'advance-all', 'abort'];
const ANSWERS: readonly Answering[] = [{ errorRate: 0.4 }, { errorRate: 0.03 }, { hangRate: 0.3 }, { takesMs: 60 }];

/** Orders that advance and then abort each rollout late in the run. Without them, a rollout could wait forever. */
export const lateOperator = (target: string, deployments: number, fromMs = 30_000): Scenario['orders'] =>
  Array.from({ length: deployments }, (_, index) => fromMs + 20_000 * index).flatMap((atMs) => [
    { atMs, kind: 'advance-all', target },
    { atMs: atMs + 10_000, kind: 'abort', target },
  ]);

/**
 * With probability `chance`, gives `app` rollout stages, further deployments, builds that answer badly, and operators
 * who steer the rollout.
 */
export function withStages(scenario: Scenario, chance = 0.15): Scenario {
  const roll = dice(scenario.seed ^ STREAM_SALT);
  const { app } = scenario.shapes;
  const canShare = app?.routed === true && app.alone !== true && (app.stores === 0 || app.attended !== true);
  if (!roll.hits(chance) || !canShare || scenario.rival !== undefined) return scenario;

  const target = 'app';
  const further = [
    { target, atMs: 5, behaviour: 'good', revision: 4 },
    { target, atMs: roll.between(100, 6_000), behaviour: 'good', revision: 5 },
  ] as const;
  // Clear `otherKind`, because a build that knows nothing of Idunn cannot serve reads before its grant.
  const deploys = [
    ...scenario.deploys.map((deploy) => (deploy.target === target ? { ...deploy, otherKind: false } : deploy)),
    ...further,
  ];

  const appDeploys = deploys.filter((deploy) => deploy.target === target);
  const soonAfterDeploy = (): number => roll.pick(appDeploys).atMs + roll.between(50, 900);
  const several = <T>(make: () => T): T[] => Array.from({ length: roll.hits(0.5) ? roll.between(1, 3) : 0 }, make);
  const rollout = roll.hits(0.15) ? { ...BRIEF, pass: null } : BRIEF;
  const badDeploys = appDeploys.filter(() => roll.hits(0.25));
  return {
    ...scenario,
    shapes: { ...scenario.shapes, app: { ...app, rollout, ...(app.stores > 0 ? { reads: true } : {}) } },
    deploys,
    answering: Object.fromEntries(
      badDeploys.map(({ behaviour, revision }) => [refOf(behaviour, revision), roll.pick(ANSWERS)]),
    ),
    kills: [...scenario.kills, ...several(() => ({ target, atMs: soonAfterDeploy() })).slice(1)],
    proxyRestarts: several(() => ({ atMs: soonAfterDeploy() })),
    orders: [
      ...scenario.orders,
      ...several(() => ({ atMs: soonAfterDeploy(), kind: roll.pick(VERBS), target })),
      ...lateOperator(target, appDeploys.length),
    ],
  };
}

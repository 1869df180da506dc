import type { Plan } from '@idunn/config';
import { answered, CANDIDATE, evidence, HANDOVER, INCUMBENT, NEW, OLD, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import type { Effect } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

export const plansWith = (change: Partial<Plan>, ofOld: Partial<Plan> = change): DeployEvidence['plans'] => ({
  [OLD.subject.plan]: { ...OLD.plan, ...ofOld },
  [NEW.subject.plan]: { ...NEW.plan, ...change },
});

const issued = transaction({
  phase: 'activation-issued',
  subject: NEW.subject,
  launch: { step: 'issued', id: 'act-new' },
});
export type Given = readonly (readonly [Effect, unknown])[];
export const ended: Effect = { kind: 'end-process', activation: 'act-old', handle: INCUMBENT.handle, graceMs: 100 };
export const gone = [ended, { kind: 'gone', proof: 'tree-empty', forced: false }] as const;
export const hold: Effect = { kind: 'hold-route', route: 'app', termMs: 500 };
export const step = (e: Partial<DeployEvidence>, tx = issued) => decide(tx, evidence(e));

export const GATED = plansWith({
  health: {
    kind: 'attended',
    path: '/version',
    freshnessMs: 300_000,
    probe: { kind: 'tcp' },
    intervalMs: 1_000,
    timeoutMs: 1_000,
    successes: 1,
    failures: 3,
  },
  state: NEW.plan.state === null ? null : { ...NEW.plan.state, lease: 'file', fence: 'tree-empty' },
});
export const atGate = { ...CANDIDATE, observed: { ...CANDIDATE.observed, gate: 'waiting' as const } };
export const gated = transaction({
  ...HANDOVER,
  passage: { ...HANDOVER.passage, echoed: [], successor: { subject: NEW.subject, launch: atGate } },
});
export const look: Effect = { kind: 'observe-process', handle: CANDIDATE.handle, release: NEW.subject.release };
export const asked = (...given: Given): string => {
  const decision = step({ plans: GATED, answers: answered(...given) }, gated);
  return decision.kind === 'act' ? decision.effect.kind : `${decision.kind} ${'what' in decision ? decision.what : ''}`;
};

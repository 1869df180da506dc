import { absent, seen } from '@idunn/kernel';
import {
  alive,
  answered,
  CANDIDATE,
  correlation,
  evidence,
  HANDOVER,
  laterBy,
  launchOf,
  NEW,
  OLD,
  rows,
  transaction,
} from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import type { Effect } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

const tx = transaction(HANDOVER);
export const hold: Effect = { kind: 'hold-route', route: 'app', termMs: 500 };
export const relinquish: Effect = {
  kind: 'relinquish',
  activation: 'act-old',
  requestId: 'req-1',
  epoch: 4,
  termMs: 100,
  withinMs: 50,
};
export const polite = answered([hold, 'held'], [relinquish, { kind: 'relinquished', lastWriteAtMs: 49_990 }]);
export const step = (e: Partial<DeployEvidence>, record = tx) => decide(record, evidence(e));
export const effectOf = (e: Partial<DeployEvidence>, record = tx): string => {
  const decision = step(e, record);
  return decision.kind === 'act' ? decision.effect.kind : decision.kind;
};
export const dead = { found: absent, process: absent, presence: absent, correlation: absent };
export const oldAlive = alive(launchOf(OLD, 'act-old', 11));

const open: Effect = { kind: 'open-channel', handle: CANDIDATE.handle };
const grant: Effect = { kind: 'grant', grant: { activation: 'act-new', stateId: 'app-state', epoch: 5 } };
export const granted = answered([open, 'open'], [grant, 'delivered']);
export const present = { state: 'active' as const, epoch: 5, sequence: 4, observedAtMs: 0, fresh: true };
export const receipt = { receipt: 'sha256:r', activation: 'act-new', epoch: 5, sequence: 4, observedAtMs: 0 };
export const serving = (more: Parameters<typeof correlation>[2]) => ({
  rows: seen(rows(5, 'act-new')),
  answers: granted,
  slots: { 'act-old': oldAlive, 'act-new': alive(CANDIDATE, { correlation: seen(correlation(NEW, 'act-new', more)) }) },
});

export const autopsied = answered([
  { kind: 'diagnosis', activation: 'act-new', correlation: null },
  { exit: null, log: [], presence: null, reading: null },
]);
export const late = { now: laterBy(60_000), rows: seen(rows(5, 'act-new')), answers: { ...granted, ...autopsied } };

export const torn = (one: string | null, other: string | null) => {
  const [first = never(), second = never()] = [rows(5, one), rows(other === null ? 5 : 4, other)].map(
    ({ journal }) => journal,
  );
  return seen({ journal: first, second });
};
export const never = (): never => {
  throw new Error('a sample has a row');
};

import type { Figure, Outcome } from '../lib/benchmark.ts';
import type { Entry } from './contestant.ts';
import { CLIENTS, type Deployment } from './trials.ts';

export interface Samples extends Omit<Entry, 'enter'> {
  readonly deployments: Deployment[];
  readonly upMs: number[];
  readonly killedMs: number[];
  readonly killedAgainMs: number[];
  /** Why it left the contest. */
  failure?: string;
}

export interface SlowStart {
  readonly startMs: number;
  readonly each: readonly { readonly name: string; readonly waitsMs: readonly number[] }[];
}

export interface Measured {
  readonly versions: Readonly<Record<string, string>>;
  readonly all: readonly Samples[];
  /** A text says why that part failed. */
  readonly slow?: SlowStart | string;
}

const total = ({ deployments }: Samples, of: (one: Deployment) => number): number =>
  deployments.reduce((sum, one) => sum + of(one), 0);

const FIGURES: readonly (readonly [name: string, unit: string, samples: (one: Samples) => readonly number[]])[] = [
  ['write gap', 'ms', (one) => one.deployments.map(({ gapMs }) => gapMs)],
  ['longest time without a write', 'ms', (one) => one.deployments.map(({ pauseMs }) => pauseMs)],
  ['two writers at once', 'deployments', (one) => [total(one, ({ lateWrites }) => Number(lateWrites > 0))]],
  ['failed', 'requests', (one) => [total(one, ({ failed }) => failed)]],
  ['lost or doubled', 'writes', (one) => [total(one, ({ lost, doubled }) => lost + doubled)]],
  ['command to new version serving', 'ms', (one) => one.upMs],
  ['killed to writing again', 'ms', (one) => one.killedMs],
  ['killed again at once', 'ms', (one) => one.killedAgainMs],
];

function conditionOf(one: Samples): string {
  const { name, missing, configuration, noRestart } = one;
  if (missing !== false) return `**${name}** was not run: ${missing}.`;
  if (one.failure !== undefined) return `**${name}** FAILED, and has no figures: ${one.failure}`;
  const count = (field: keyof Deployment): string => total(one, (each) => each[field]).toLocaleString('en');
  return [
    `**${name}**: ${configuration}`,
    `${count('requests')} requests, ${count('acked')} acknowledged writes.`,
    ...(count('failed') === '0' ? [] : [`${count('cut')} of the ${count('failed')} failures were cut connections.`]),
    ...(count('lateWrites') === '0'
      ? []
      : [`Old processes wrote ${count('lateWrites')} rows after the new had begun.`]),
    ...(noRestart === undefined ? [] : [`Not killed: ${noRestart}.`]),
  ].join(' ');
}

export function outcomeOf({ versions, all, slow }: Measured): Outcome {
  const ran = all.filter(({ missing, failure }) => missing === false && failure === undefined);
  const figures = FIGURES.flatMap(([name, unit, samplesOf]): readonly Figure[] =>
    ran.map((one) => ({ name, of: one.name, unit, samples: samplesOf(one) })),
  ).filter(({ samples }) => samples.length > 0);
  const load = `Deployments of each under ${CLIENTS} clients: ${ran[0]?.deployments.length}. Counts are their totals.`;
  const conditions = [load, ...all.map(conditionOf)];
  if (typeof slow === 'string') conditions.push(`**The slow start** FAILED, and has no figures: ${slow}`);
  if (typeof slow !== 'object') return { figures, versions, conditions };
  const name = `longest wait, start of ${slow.startMs / 1_000} s`;
  const waits = slow.each.map((one) => ({ name, of: one.name, unit: 'ms', samples: one.waitsMs }));
  return { figures: [...figures, ...waits], versions, conditions };
}

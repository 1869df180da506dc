import type { ContainerEvent } from './witness.ts';

/** A step of a deployment: a phase of its transaction, or the first event of its kind in the engine. */
export type Step = { readonly phase: string } | Pick<ContainerEvent, 'action' | 'isCopy'>;

export const STEPS = {
  build: { phase: 'materialized' },
  freeze: { action: 'freeze', isCopy: false },
  trial: { action: 'start', isCopy: true },
  stop: { action: 'die', isCopy: false },
  start: { action: 'start', isCopy: false },
  switch: { phase: 'ready-observed' },
} as const satisfies Readonly<Record<string, Step>>;

export interface Deployment {
  /** Its migration deletes every record and then fails: also on a copy, or only in the live project. */
  readonly fails?: 'always' | 'live';
  /** The daemon is killed as soon as this is seen. */
  readonly killAt?: keyof typeof STEPS;
}

const SOUND: Deployment = {};

const FULL: readonly Deployment[] = [
  [SOUND, SOUND, { killAt: 'build' }, { fails: 'always' }, SOUND],
  [{ killAt: 'freeze' }, SOUND, { killAt: 'trial' }, { fails: 'live' }, SOUND],
  [{ killAt: 'stop' }, SOUND, { killAt: 'start' }, SOUND, { fails: 'live', killAt: 'start' }],
  [SOUND, { killAt: 'switch' }, SOUND, SOUND, SOUND],
].flat() as readonly Deployment[];

const QUICK_KILLS: Readonly<Record<string, keyof typeof STEPS>> = { gallery: 'trial', ledger: 'start', diary: 'stop' };

/** The deployments that follow a project's first. */
export const scheduleOf = (project: string, quick: boolean): readonly Deployment[] =>
  quick ? [SOUND, { fails: 'always' }, { fails: 'live' }, { killAt: QUICK_KILLS[project] ?? 'start' }] : FULL;

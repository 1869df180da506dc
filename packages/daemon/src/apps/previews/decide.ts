// The pure decisions: the next step of one preview, and what a look at the origin changes.

import type { MigrationEffect } from '@idunn/client/database-words';
import type { PreviewSettings } from '@idunn/config';
import { digestJson } from '@idunn/kernel';
import { branchOf, matches } from './names.ts';
import type { PreviewRecord, PreviewWish } from './record.ts';

export type PreviewStep = 'clear' | 'create' | 'deploy';

export function nextStep({ wish, progress }: Pick<PreviewRecord, 'wish' | 'progress'>): PreviewStep | null {
  const isReset = progress.stage !== 'absent' && progress.resets !== wish.resets;
  if (wish.isRemoved || isReset || progress.stage === 'partial') return 'clear';
  if (progress.revision === wish.revision) return null;
  return progress.stage === 'absent' ? 'create' : 'deploy';
}

/** Whether a step that began for one wish is of no use to a later one. A removal always runs to its end. */
export const isOvertaken = (step: PreviewStep, begun: PreviewWish, now: PreviewWish): boolean =>
  step !== 'clear' &&
  (now.isRemoved || now.resets !== begun.resets || (step === 'deploy' && now.commit !== begun.commit));

/** What all of a branch's migrations do together, because production will run them in one deployment. */
export function together(earlier: MigrationEffect | null, later: MigrationEffect | null): MigrationEffect | null {
  if (earlier === null || later === null) return earlier ?? later;
  const verdicts = [earlier.oldVersionSurvives, later.oldVersionSurvives];
  // The later migration was tried with the branch's earlier commit, which proves nothing about production's (I10).
  const oldVersionSurvives = verdicts.includes(false) ? false : null;
  const isMeasured = earlier.pauseMs !== null && later.pauseMs !== null;
  return { oldVersionSurvives, pauseMs: isMeasured ? (earlier.pauseMs ?? 0) + (later.pauseMs ?? 0) : null };
}

export interface OriginHeads {
  /** The commit of each ref. */
  readonly heads: ReadonlyMap<string, string>;
  /** The ref that production deploys. */
  readonly ownRef: string;
  readonly seen: readonly string[] | null;
}

export interface Changes {
  readonly deploy: readonly (readonly [ref: string, commit: string])[];
  readonly remove: readonly PreviewRecord[];
  /** The branches that get a preview once there is room. */
  readonly waiting: readonly string[];
  readonly seen: readonly string[];
}

export const markOf = (ref: string, commit: string): string => digestJson([ref, commit]).slice(-12);

/**
 * A followed branch gets a preview by a push. So the first look starts none, and a preview that was removed stays away
 * until its branch moves. A pull request never moves by itself.
 */
export function follow(
  { heads, ownRef, seen }: OriginHeads,
  previews: readonly PreviewRecord[],
  { branches, max }: Pick<PreviewSettings, 'branches' | 'max'>,
): Changes {
  const kept = previews.filter(({ wish }) => !wish.isRemoved);
  const remove = kept.filter(({ ref }) => !heads.has(ref));
  const moved = kept.flatMap(({ ref, wish }) => {
    const head = branchOf(ref) === null ? undefined : heads.get(ref);
    return head === undefined || head === wish.commit ? [] : [[ref, head] as const];
  });
  const [known, shown] = [new Set(seen), new Set(kept.map(({ ref }) => ref))];
  const all = [...heads].filter(([ref]) => ref !== ownRef && branchOf(ref) !== null);
  const pushed = all.filter(
    ([ref, commit]) =>
      seen !== null &&
      !shown.has(ref) &&
      !known.has(markOf(ref, commit)) &&
      branches.some((pattern) => matches(pattern, branchOf(ref) ?? '')),
  );
  const room = Math.max(0, max - kept.length + remove.length);
  const waiting = new Set(pushed.slice(room).map(([ref]) => ref));
  return {
    deploy: [...moved, ...pushed.slice(0, room)],
    remove,
    waiting: [...waiting],
    seen: all.flatMap(([ref, commit]) => (waiting.has(ref) ? [] : markOf(ref, commit))),
  };
}

// Decides the next step of a preview, and which previews to deploy or remove when the origin's branches change. Pure.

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

/** Whether a running step has become useless, because the wish changed after it began. A `clear` always finishes. */
export const isOvertaken = (step: PreviewStep, begun: PreviewWish, now: PreviewWish): boolean =>
  step !== 'clear' &&
  (now.isRemoved || now.resets !== begun.resets || (step === 'deploy' && now.commit !== begun.commit));

/** Combines the effects of two migrations of a branch, because production will run them in one deployment. */
export function together(earlier: MigrationEffect | null, later: MigrationEffect | null): MigrationEffect | null {
  if (earlier === null || later === null) return earlier ?? later;
  const verdicts = [earlier.oldVersionSurvives, later.oldVersionSurvives];
  // The result is never `true`: the later migration was rehearsed with the branch's earlier commit, which does not
  // prove that production's version survives it (I10).
  const oldVersionSurvives = verdicts.includes(false) ? false : null;
  const isMeasured = earlier.pauseMs !== null && later.pauseMs !== null;
  return { oldVersionSurvives, pauseMs: isMeasured ? (earlier.pauseMs ?? 0) + (later.pauseMs ?? 0) : null };
}

export interface OriginHeads {
  /** The commit of each ref. */
  readonly heads: ReadonlyMap<string, string>;
  /** The ref that production deploys. */
  readonly ownRef: string;
  /**
   * The `markOf` of each branch head that the last check of the origin dealt with, or `null` before the first check.
   */
  readonly seen: readonly string[] | null;
  /** The refs whose heads change no watch path. */
  readonly skipped?: readonly string[];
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
 * Compares the origin's branches with the previews. Only a push gives a followed branch a preview. So the first check
 * starts none, and a removed preview returns only when its branch moves. The preview of a pull request is never updated
 * automatically.
 */
export function follow(
  { heads, ownRef, seen, skipped = [] }: OriginHeads,
  previews: readonly PreviewRecord[],
  { branches, max }: Pick<PreviewSettings, 'branches' | 'max'>,
): Changes {
  const active = previews.filter(({ wish }) => !wish.isRemoved);
  const remove = active.filter(({ ref }) => !heads.has(ref));
  const moved = active.flatMap(({ ref, wish }) => {
    const head = branchOf(ref) === null ? undefined : heads.get(ref);
    return head === undefined || head === wish.commit || skipped.includes(ref) ? [] : [[ref, head] as const];
  });

  const [seenMarks, previewedRefs] = [new Set(seen), new Set(active.map(({ ref }) => ref))];
  const otherBranches = [...heads].filter(([ref]) => ref !== ownRef && branchOf(ref) !== null);
  const pushed = otherBranches.filter(
    ([ref, commit]) =>
      seen !== null &&
      !previewedRefs.has(ref) &&
      !skipped.includes(ref) &&
      !seenMarks.has(markOf(ref, commit)) &&
      branches.some((pattern) => matches(pattern, branchOf(ref) ?? '')),
  );

  const room = Math.max(0, max - active.length + remove.length);
  const waiting = new Set(pushed.slice(room).map(([ref]) => ref));
  const isUnseen = (ref: string): boolean => waiting.has(ref) || (skipped.includes(ref) && !previewedRefs.has(ref));
  return {
    deploy: [...moved, ...pushed.slice(0, room)],
    remove,
    waiting: [...waiting],
    // A waiting or skipped branch is not marked as seen, so that the next check finds it again.
    seen: otherBranches.flatMap(([ref, commit]) => (isUnseen(ref) ? [] : markOf(ref, commit))),
  };
}

import type { Copies, Following } from '@idunn/region';
import type { StoreSending } from './store-copier.ts';

const PROBLEM_CHARACTERS = 4_096;

const problemOf = (parts: readonly (readonly [string, { readonly problem: string | null }])[]): string | null =>
  parts
    .flatMap(([id, { problem }]) => (problem === null ? [] : `${id}: ${problem}`))
    .join('; ')
    .slice(0, PROBLEM_CHARACTERS) || null;

/** A service's copy is only as current as its slowest store. A service without stores always counts as copied. */
export function sendingOf(
  stamp: number,
  parts: readonly (readonly [string, StoreSending])[],
  nowMs: number,
): NonNullable<ReturnType<Copies['sending']>> {
  const all = parts.map(([, part]) => part);
  const percents = all.flatMap(({ percent }) => percent ?? []);
  const untils = all.flatMap(({ untilMs }) => untilMs ?? []);
  const dueMs = Math.min(...all.map((part) => part.dueMs ?? part.untilMs ?? nowMs));
  const scanMs = all.reduce((sum, part) => sum + (part.scanMs ?? 0), 0);
  return {
    stamp,
    ...(scanMs > 0 && { scanMs }),
    whole: all.every(({ position }) => position !== null),
    percent: percents.length === 0 ? null : Math.min(...percents),
    positions: Object.fromEntries(parts.flatMap(([id, { position }]) => (position === null ? [] : [[id, position]]))),
    untilMs: untils.length < all.length ? null : Math.min(nowMs, ...untils),
    ...(all.some((part) => part.dueMs !== undefined) ? { dueMs } : {}),
    problem: problemOf(parts),
  };
}

export const followingOf = (
  { stamp, pace }: Pick<Following, 'stamp' | 'pace'>,
  parts: readonly (readonly [string, Following])[],
): Following => ({
  stamp,
  pace,
  state: parts.every(([, { state }]) => state === 'current') ? 'current' : 'fetching',
  problem: problemOf(parts),
});

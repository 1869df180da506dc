// Decides when to ask the provider's driver whether a silent machine is off. A "question" is an end record that has no
// answer yet.

import type { Claim } from '../model/claim.ts';
import type { EndRecord } from '../model/ended.ts';
import type { RegionMember } from '../model/member.ts';
import type { SeenMember } from '../ports/roster.ts';

/** A member asks about a silent machine only after that machine's router has not answered for this long. */
export const ROUTER_QUIET_MS = 10_000;
/** For this long, a question is reserved for the member that asked it. */
export const QUESTION_MS = 300_000;
/** A member calls the driver only this early in `QUESTION_MS`, so that the call ends while it holds the question. */
const LAST_CALL_MS = 230_000;
/**
 * Once a question's reservation has expired, its asker waits this much longer before asking again. Other members go
 * first, because they may reach a power switch that the asker cannot.
 */
const OTHERS_FIRST_MS = 10_000;

/** An end record, and how long it has been unchanged. */
export interface KnownEnd {
  readonly record: EndRecord;
  readonly ageMs: number;
}

export interface SilenceFacts {
  readonly self: string;
  /** For how long this member's own beats have been accepted without a gap. */
  readonly steadyMs: number;
  readonly peers: readonly SeenMember[];
  readonly claims: readonly Claim[];
  readonly ends: readonly KnownEnd[];
  /** For how long each member's router has been asked without an answer. */
  readonly routerQuietMs: ReadonlyMap<string, number>;
  readonly afterMs: number;
  /**
   * The pause between ending two machines. 0 means that the driver powers nothing off, so it may be asked about
   * several.
   */
  readonly pauseMs: number;
}

export interface EndQuestion {
  readonly member: RegionMember;
  /** The boot that is suspected to have ended. */
  readonly run: string;
  /**
   * All the runs that the answer proves ended. They began before the driver is called, so they have ended if the
   * machine is off.
   */
  readonly runs: readonly string[];
  /** The open question under that run, if any. */
  readonly open: KnownEnd | null;
  /**
   * Whether this member holds the question, so that it may call the driver. Otherwise the question must be written
   * first.
   */
  readonly isHeld: boolean;
}

export const endOf = (ends: readonly KnownEnd[], member: string, run: string): KnownEnd | undefined =>
  ends.find(({ record }) => record.member === member && record.run === run);

/** The boots that a member's record and the claims name, and that have no end proof. */
export function unprovenRuns(member: RegionMember, claims: readonly Claim[], ends: readonly KnownEnd[]): string[] {
  const claimed = claims.flatMap(({ home }) => (home?.member === member.name ? [home.run] : []));
  return [...new Set([member.run, ...claimed.sort()])].filter((run) => !endOf(ends, member.name, run)?.record.ended);
}

/** The one machine whose end proof this member should request now. Silence alone never lets it take a claim (R4). */
export function questionToAsk(facts: SilenceFacts): EndQuestion | null {
  const waitedMs = ({ open }: EndQuestion): number => open?.ageMs ?? Number.MAX_SAFE_INTEGER;
  // The machine that has waited longest comes first, so one that cannot be ended starves no other. Every member sorts
  // the same way, so that askers compete for the same record.
  const [first] = facts.peers
    .flatMap((peer) => questionAbout(peer, facts) ?? [])
    .sort((a, b) => waitedMs(b) - waitedMs(a) || (a.member.name < b.member.name ? -1 : 1));
  return first ?? null;
}

function questionAbout({ member, silentMs }: SeenMember, facts: SilenceFacts): EndQuestion | null {
  const { self, claims, ends } = facts;
  if (member.name === self || Math.min(silentMs, facts.steadyMs) < facts.afterMs) return null;
  if ((facts.routerQuietMs.get(member.name) ?? 0) < ROUTER_QUIET_MS) return null;
  const runs = unprovenRuns(member, claims, ends);
  const isAwaited = claims.some(
    ({ home, wanted }) => wanted === 'running' && home?.member === member.name && runs.includes(home.run),
  );
  const [run] = runs;
  // If the driver powers machines off, ask only when a service waits. A driver that only reads is asked about an idle
  // machine too, while the provider still remembers its end.
  if (!isAwaited && facts.pauseMs > 0) return null;
  if (run === undefined || ends.some((end) => holdsBack(end, member.name, facts.pauseMs))) return null;

  const open = endOf(ends, member.name, run) ?? null;
  const isAskedBySelf = open?.record.asked.by === self;
  const isHeld = open !== null && isAskedBySelf && open.ageMs < LAST_CALL_MS;
  const isFree = open === null || open.ageMs >= QUESTION_MS + (isAskedBySelf ? OTHERS_FIRST_MS : 0);
  return isHeld || isFree ? { member, run, runs, open, isHeld } : null;
}

/**
 * Whether another machine's open question or recent end delays the question about `name`. The driver ends one machine
 * at a time, so that a fault in the askers cannot power off a whole region.
 */
function holdsBack({ record, ageMs }: KnownEnd, name: string, pauseMs: number): boolean {
  if (record.member === name || pauseMs === 0) return false;
  return record.ended === null ? ageMs < QUESTION_MS : record.ended.how !== 'person' && ageMs < pauseMs;
}

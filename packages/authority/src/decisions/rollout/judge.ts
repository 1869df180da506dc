import type { RolloutPolicy } from '@idunn/config';
import type { SideTally, Tally } from '../../ports/share-port.ts';

export interface WindowVerdict {
  /**
   * `open`: the window or a counted request has not ended. `too-few`: the window has ended with too little data to
   * judge. `unjudged`: only an operator can advance the stage.
   */
  readonly verdict: 'pass' | 'broken' | 'too-few' | 'open' | 'void' | 'unjudged';
  readonly because: string;
}

export interface SideSummary {
  /** The requests that count towards `min_requests`. */
  readonly requests: number;
  /** From 0 to 1. `null` if no response counts towards it. */
  readonly success: number | null;
  readonly p95Ms: number | null;
}

/** The minimum number of bad responses that can break a rule. */
const LEAST_BAD = 3;
/**
 * Even fewer than `LEAST_BAD` bad responses keep a window from passing, if their fraction exceeds a rule's limit by
 * this much.
 */
const FORGIVEN_PART = 0.05;
const LEAST_CLIENTS = 20;
/** The minimum number of incumbent responses before a comparing rule can be broken. */
const LEAST_COMPARED = 20;
/** The number of standard errors attributed to chance. A window is judged repeatedly, so two would be too few. */
const CHANCE = 3;
/** A latency is at most this factor below its bucket's upper bound. */
const BUCKET_RATIO = 1.1;
const JITTER_MS = 1;
const ABOVE_P95 = 0.05;
const ROUNDING = 1e-9;

/**
 * One rule's measurement: `bad` of the candidate's `of` responses were bad, and the fraction `allowed` is permitted.
 */
interface Measure {
  readonly bad: number;
  readonly of: number;
  readonly allowed: number;
  /** For a comparing rule: the fraction of the incumbent's responses that were bad, and their total. */
  readonly base?: { readonly part: number; readonly of: number };
  /** A process is slow until its code is compiled and its caches are filled, so the start of a window is unreliable. */
  readonly warmsUp?: true;
  /** Bad responses that keep a window from passing but break no rule. */
  readonly excused?: number;
  readonly says: string;
}

/**
 * Judges a window. A broken rule counts immediately. A pass needs a window that has ended, has enough requests and has
 * none open (I14). `drained`: no request is open, or the time for open requests has run out. `part`: the fraction of
 * the window's time that the counts cover (default 1).
 */
export function judge(
  rules: RolloutPolicy,
  tally: Tally,
  window: { readonly over: boolean; readonly drained: boolean; readonly part?: number },
): WindowVerdict {
  const { pass, minRequests } = rules;
  if (tally.voidBecause !== null) return { verdict: 'void', because: tally.voidBecause };
  if (tally.streams === true) return { verdict: 'unjudged', because: 'connections have no answers to judge' };
  if (pass === null) return { verdict: 'unjudged', because: 'the policy has no [rollout.pass]' };

  const isDrained = window.over && window.drained && !tally.counting;
  const candidate = isDrained ? withOpenFailed(tally.candidate) : tally.candidate;
  const measures = measureRules(pass, candidate, tally.incumbent);
  const missing = Math.max(candidate.open, minRequests - answered(candidate));
  const broken = measures.find((measure) => {
    const toCome = measure.warmsUp === true ? measure.of / (window.part ?? 1) - measure.of : 0;
    // Assume that every response still to come is good. A rule is broken only if it is exceeded even then.
    const bestCase = {
      ...measure,
      bad: measure.bad - (measure.excused ?? 0),
      of: measure.of + Math.max(missing, toCome),
    };
    if (!exceeds(bestCase)) return false;
    return measure.base === undefined ? isDrained || isBeyondChance(measure) : isBeyondChance(bestCase);
  });
  if (broken !== undefined) return { verdict: 'broken', because: broken.says };

  if (!window.over) return { verdict: 'open', because: 'the window is not over' };
  const lack = whyTooLittleData(rules, 'candidate', tally) ?? whyTooLittleData(rules, 'incumbent', tally);
  if (lack !== null) return { verdict: 'too-few', because: lack };
  const open = tally.candidate.open + tally.incumbent.open;
  if (!isDrained || open > 0) return { verdict: 'open', because: `the window drains: ${open} open` };

  if (pass.clientErrorsRise === null && isMostlyRefused(candidate, tally.incumbent)) {
    const most = `${refused(candidate)} of the new version's ${answered(candidate)} requests`;
    return { verdict: 'too-few', because: `${most} got a 4xx or lost their client, far more than the old version's` };
  }
  const doubt = measures.find(
    (measure) => exceeds(measure) || measure.bad / measure.of > measure.allowed + FORGIVEN_PART,
  );
  if (doubt !== undefined) return { verdict: 'too-few', because: `${doubt.says}; that may still be chance` };
  const requests = `${answered(candidate)} requests of the new version and ${answered(tally.incumbent)} of the old`;
  return { verdict: 'pass', because: `every rule holds over ${requests}` };
}

export function summaryOf(side: SideTally): SideSummary {
  const success = judged(side) === 0 ? null : side.good / judged(side);
  return { requests: answered(side), success, p95Ms: p95Of(side) };
}

function measureRules(pass: NonNullable<RolloutPolicy['pass']>, next: SideTally, old: SideTally): readonly Measure[] {
  const { success, successDrop, clientErrorsRise, p95Ratio } = pass;
  const measures: Measure[] = [];
  const errors = { bad: bad(next), of: judged(next) };
  const failures = `${errors.bad} of the new version's ${errors.of} requests failed or got a 5xx`;
  if (success !== null) measures.push({ ...errors, allowed: 1 - success, says: `${failures} (success = ${success})` });
  if (successDrop !== null) {
    const base = baseOf(bad(old), judged(old));
    const says = `${failures}, and ${bad(old)} of the old version's ${base.of} (success_drop = ${successDrop})`;
    measures.push({ ...errors, allowed: base.part + successDrop, base, says });
  }
  if (clientErrorsRise !== null) {
    const base = baseOf(refused(old), answered(old));
    const says =
      `${refused(next)} of the new version's ${answered(next)} requests got a 4xx or lost their client, and ` +
      `${refused(old)} of the old version's ${base.of} (client_errors_rise = ${clientErrorsRise})`;
    // Excuse the busiest client: a scanner or crawler stays on one side, regardless of the build.
    const excused = next.clients < LEAST_CLIENTS ? 0 : (next.mostOfOneClient ?? 0);
    measures.push({
      bad: refused(next),
      of: answered(next),
      allowed: base.part + clientErrorsRise,
      base,
      excused,
      says,
    });
  }
  const baseMs = p95Of(old);
  if (p95Ratio !== null && baseMs !== null) {
    // Count only responses that are certainly slower: those in buckets entirely above the limit.
    const limitMs = Math.max(baseMs * p95Ratio, baseMs + JITTER_MS);
    const slow = sum(next.firstByte.filter(([upToMs]) => upToMs / BUCKET_RATIO >= limitMs));
    const base = { part: ABOVE_P95, of: sum(old.firstByte) };
    const says = `the new version's p95 is ${p95Of(next)} ms, the old version's ${baseMs} ms (p95_ratio = ${p95Ratio})`;
    measures.push({ bad: slow, of: sum(next.firstByte), allowed: ABOVE_P95, base, warmsUp: true, says });
  }
  return measures;
}

const exceeds = ({ bad, of, allowed }: Measure): boolean => bad >= LEAST_BAD && bad / of > allowed + ROUNDING;

/**
 * Whether the excess of bad responses is more than the random variation of a healthy service. Uses a one-proportion
 * test, or a two-proportion test for a comparing rule.
 */
function isBeyondChance({ bad, of, allowed, base }: Measure): boolean {
  if (base === undefined) return bad / of - allowed > CHANCE * Math.sqrt((allowed * (1 - allowed)) / of);
  return base.of >= LEAST_COMPARED && bad / of - allowed > chanceBetween({ bad, of }, base);
}

type Errors = Pick<Measure, 'bad' | 'of'>;

function chanceBetween({ bad, of }: Errors, base: NonNullable<Measure['base']>): number {
  const pooled = (bad + base.part * base.of) / (of + base.of);
  return CHANCE * Math.sqrt(pooled * (1 - pooled) * (1 / of + 1 / base.of));
}

/** Whether the fraction of bad responses has risen by more than `rise`, beyond what chance explains. */
export function hasRisen(now: Errors, before: Errors, rise: number): boolean {
  const base = baseOf(before.bad, before.of);
  return now.bad >= LEAST_BAD && now.bad / now.of - base.part - rise > chanceBetween(now, base);
}

/**
 * `success` ignores 4xx responses and clients that left. Without this check, a candidate that always returns 404 or
 * never responds would pass.
 */
const isMostlyRefused = (candidate: SideTally, incumbent: SideTally): boolean =>
  refused(candidate) >= LEAST_BAD &&
  judged(candidate) / answered(candidate) < judged(incumbent) / answered(incumbent) / 2;

function whyTooLittleData(
  { by, minRequests }: RolloutPolicy,
  name: 'candidate' | 'incumbent',
  tally: Tally,
): string | null {
  const side = tally[name];
  const requests = answered(side) + side.open;
  if (requests < minRequests) {
    const back = side.handedBack === 0 ? '' : `, and handed ${side.handedBack} back`;
    return `the ${name} had ${requests} of the ${minRequests} requests that a window needs${back}`;
  }
  if (by === 'request' || side.clients >= LEAST_CLIENTS) return null;
  const others = by === 'client' ? 'by = "cookie:NAME" or by = "request"' : 'by = "request"';
  const few = `the ${name} had ${side.clients} of the ${LEAST_CLIENTS} clients that a window needs`;
  return `${few}; if many look like one, as behind another proxy, set ${others}`;
}

function p95Of({ firstByte }: SideTally): number | null {
  let left = Math.ceil((sum(firstByte) * 95) / 100);
  return firstByte.find(([, count]) => (left -= count) <= 0)?.[0] ?? null;
}

const withOpenFailed = (side: SideTally): SideTally => ({ ...side, failed: side.failed + side.open, open: 0 });
const baseOf = (count: number, of: number) => ({ part: of === 0 ? 0 : count / of, of });
const sum = (buckets: SideTally['firstByte']): number => buckets.reduce((all, [, count]) => all + count, 0);
const bad = (side: SideTally): number => side.serverErrors + side.failed;
const refused = (side: SideTally): number => side.clientErrors + side.clientLeft;
const judged = (side: SideTally): number => side.good + bad(side);
const answered = (side: SideTally): number => judged(side) + refused(side);

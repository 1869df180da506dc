import type { TransactionRecord } from '@idunn/authority';
import type { RolloutPolicy } from '@idunn/config';
import type { Entry } from '../world/ledger.ts';
import type { ShareChange, SharedRequest } from '../world/traffic.ts';
import type { World } from '../world/world.ts';
import { mayOvertake } from './allowed-faults.ts';
import type { Judged, Violation } from './types.ts';

type Ordered = ShareChange & { readonly order: NonNullable<ShareChange['order']> };
type Finding = Omit<Violation, 'of'>;

/** One rollout, as the proxy saw it. */
interface RolloutHistory {
  readonly world: World;
  readonly id: string;
  readonly target: string;
  readonly rules: RolloutPolicy;
  readonly orders: readonly Ordered[];
  /** The ledger index of the rollout's end. */
  readonly endAt: number;
  /** An operator revokes a build of the target with `--replace`, which promotes a candidate at once. */
  readonly isHurried: boolean;
  /** A canary may write before its grant if a project's websites may overlap (C1), or with PostgreSQL's overlap. */
  readonly mayShareAtGate: boolean;
}

/**
 * The moment at which the candidate gets a stage's share. Promotion counts as the stage after the last, and
 * `activation` then names the process that got the lease or the route.
 */
interface Rise {
  readonly stage: number;
  readonly atMs: number;
  readonly activation?: string;
}

/**
 * I14: a share rises, and a candidate is promoted, only on an operator's command or after a full, drained window that
 * met the rules. The last window must have measured the very process that is promoted. A share is never given before
 * Ready, never includes the writes of a single-writer service, and never outlasts its deployment.
 */
export function stages({
  world,
  shapes,
  scenario,
}: Pick<Judged, 'world' | 'shapes' | 'scenario'>): readonly Violation[] {
  if (world.traffic.changes.length === 0) return [];
  const isOvertaken = mayOvertake(scenario) || scenario.timedFaults?.some(({ fault }) => fault === 'effect-overtaken');
  const ordered = world.traffic.changes.filter((change): change is Ordered => change.order !== null);
  return [...Map.groupBy(ordered, ({ order }) => order.rollout)].flatMap(([id, orders]) => {
    const target = world.activations.get(orders[0]?.order.candidate.activation ?? '')?.target ?? '';
    const isSplit = orders.some(({ order }) => order.isKept);
    const rules = isSplit ? NO_STAGES : shapes[target]?.rollout;
    if (rules === undefined) return [{ of: 'I14', atMs: orders[0]?.atMs ?? 0, detail: `${id} has no stages` } as const];

    const endsRollout = (entry: Entry) =>
      (entry.kind === 'told-admitted' || entry.kind === 'told-ended') && entry.transaction === id;
    const endAt = world.ledger.entries.findLastIndex(endsRollout);
    // Restored records may not know the rollout. Then nothing ends it, and its share expires.
    const lostAt = world.ledger.entries.findIndex(
      ({ kind }, at) => kind === 'restored' && at >= (orders.at(-1)?.ledgerAt ?? 0),
    );
    const isLost = lostAt >= 0 && (endAt < 0 || lostAt < endAt);

    const { project, postgres } = shapes[target] ?? {};
    const mayShareAtGate = project?.isShareable === true || postgres?.overlap === true;
    const isHurried =
      scenario.revocationOrders?.some((revocation) => revocation.kind === 'replace' && revocation.target === target) ===
      true;
    const rollout = {
      world,
      id,
      target,
      rules,
      orders,
      isHurried,
      mayShareAtGate,
      endAt: isLost ? lostAt : endAt < 0 ? Infinity : endAt,
    };
    const findings = [
      ...(isSplit ? unaskedInSplit(rollout, scenario) : unearnedRises(rollout)),
      ...unsafeShares(rollout),
      ...(isOvertaken || isLost ? [] : leftoverShares(rollout)),
    ];
    return findings.map((finding) => ({ of: 'I14', ...finding }) as const);
  });
}

const NO_STAGES: RolloutPolicy = { by: 'client', stages: [], minRequests: 0, settleMs: 0, pass: null };

/** Only an operator sets the share of a split, and only an operator promotes its candidate. */
function unaskedInSplit(rollout: RolloutHistory, { deploys, orders }: Judged['scenario']): readonly Finding[] {
  const asked = [...deploys, ...orders].map(({ split }) => split);
  const wrong = rollout.orders.find(({ order }) => order.isKept && !asked.includes(order.percent));
  if (wrong !== undefined)
    return [{ atMs: wrong.atMs, detail: `nobody split ${rollout.id} at ${wrong.order.percent}` }];
  const promotion = risesOf(rollout).find(({ activation }) => activation !== undefined);
  if (promotion === undefined || advancesBefore(rollout, promotion.atMs) > 0) return [];
  return [{ atMs: promotion.atMs, detail: `the split ${rollout.id} was promoted, and nobody advanced it` }];
}

function unearnedRises(rollout: RolloutHistory): readonly Finding[] {
  let [reached, advancesUsed] = [1, 0];
  for (const rise of risesOf(rollout)) {
    for (; reached < rise.stage; reached++) {
      const why = whyNotEarned(rollout, reached, rise);
      // Each stage that no window earned uses up one advance by an operator.
      if (why === null || (advancesUsed += 1) <= advancesBefore(rollout, rise.atMs)) continue;
      return [{ atMs: rise.atMs, detail: `${rollout.id} left stage ${reached}, and ${why}` }];
    }
  }
  return [];
}

function risesOf({ world, rules, orders, endAt }: RolloutHistory): readonly Rise[] {
  const promotionStage = rules.stages.length + 1;
  const shares = orders.map(({ order, atMs }) => {
    return { stage: rules.stages.findIndex(({ share }) => share >= order.percent) + 1 || promotionStage, atMs };
  });
  const isCandidate = (id: string) => world.activations.get(id)?.incarnation === orders[0]?.order.candidate.incarnation;
  for (const entry of world.ledger.entries.slice(orders[0]?.ledgerAt, endAt)) {
    const given = entry.kind === 'granted' ? [entry.activation] : entry.kind === 'routed' ? entry.activations : [];
    const activation = given.find(isCandidate);
    if (activation !== undefined) return [...shares, { stage: promotionStage, atMs: entry.atMs, activation }];
  }
  return shares;
}

/** Says why the stage did not earn the rise. Returns `null` if one of its windows did. */
function whyNotEarned(rollout: RolloutHistory, stage: number, rise: Rise): string | null {
  const stageOrders = rollout.orders.filter(({ order, atMs }) => {
    return order.percent === rollout.rules.stages[stage - 1]?.share && atMs <= rise.atMs;
  });
  const reasons = [...Map.groupBy(stageOrders, ({ run }) => run).values()].map((window) =>
    whyNoEvidence(rollout, stage, window, rise),
  );
  return reasons.includes(null) ? null : (reasons.at(-1) ?? 'it had no window');
}

/** Says why one window does not justify the rise. Returns `null` if it does. */
function whyNoEvidence(rollout: RolloutHistory, stage: number, window: readonly Ordered[], rise: Rise): string | null {
  const { world, rules } = rollout;
  const [first, stop] = [window[0], window.find(({ order }) => !order.counting)];
  if (rules.pass === null) return 'no rule judges it';
  if (first === undefined || stop === undefined) return 'its window never drained';
  if (stop.atMs - first.atMs < (rules.stages[stage - 1]?.windowMs ?? 0)) return 'its window was short';
  if (world.traffic.changes.some(({ run, why, atMs }) => run === first.run && why === 'lapsed' && atMs < stop.atMs)) {
    return 'its share had lapsed';
  }

  const counted = world.traffic.requests.filter(({ run }) => run === first.run);
  const isSettled = rise.atMs >= stop.atMs + rules.settleMs;
  if (!isSettled && counted.some(({ end }) => end === null || end.atMs > rise.atMs)) return 'a request was open';
  const [candidateRequests = [], incumbentRequests = []] = ['candidate', 'incumbent'].map((name) =>
    counted.filter(({ side }) => side === name),
  );
  if (Math.min(candidateRequests.length, incumbentRequests.length) < rules.minRequests)
    return 'it had too few requests';

  const takers = (side: readonly SharedRequest[]) => new Set(side.flatMap(({ activation }) => activation ?? []));
  const incumbents = [...takers(incumbentRequests)];
  // Replicas are one incumbent only if they were members of the route at the same time.
  const isOneIncumbent =
    incumbents.length <= 1 ||
    world.ledger.of('routed').some(({ activations }) => incumbents.every((id) => activations.includes(id)));
  if (takers(candidateRequests).size > 1 || !isOneIncumbent) return 'its window was of several processes';

  const isLast = stage === rules.stages.length && rise.activation !== undefined;
  const [judged] = takers(candidateRequests);
  if (isLast && judged !== rise.activation && !diedInHandover(rollout, judged)) return 'another process was judged';
  return brokenRule(rules.pass, candidateRequests, incumbentRequests);
}

/** A handover whose intent is durable is finished after a reboot, by a new launch of the same release (I6). */
function diedInHandover({ world, id }: RolloutHistory, activation: string | undefined): boolean {
  const isIntent = (entry: Entry): boolean =>
    entry.kind === 'durable' &&
    entry.mutations.some(({ key, next }) => {
      return (
        key.kind === 'transaction' &&
        key.id === id &&
        next !== null &&
        'passage' in (next as unknown as TransactionRecord).state
      );
    });
  const intentAt = world.ledger.entries.findIndex(isIntent);
  const after = intentAt < 0 ? [] : world.ledger.entries.slice(intentAt);
  return after.some((entry) => entry.kind === 'ended' && entry.activation === activation && !entry.asked);
}

/** A rough check that the rollout's judge was given true counts. The judge's own tests cover the details. */
function brokenRule(
  { success, p95Ratio }: NonNullable<RolloutPolicy['pass']>,
  candidateRequests: readonly SharedRequest[],
  incumbentRequests: readonly SharedRequest[],
): string | null {
  const judged = candidateRequests.filter(({ end, isLate }) => isLate || end?.as !== 'clientErrors');
  const bad = judged.filter(({ end, isLate }) => isLate || end?.as !== 'good').length;
  if (bad > 2 && (judged.length - bad) / judged.length < (success ?? 0)) return `${bad} of ${judged.length} were bad`;
  const [candidateMs, incumbentMs] = [medianMs(candidateRequests), medianMs(incumbentRequests)];
  return p95Ratio !== null && candidateMs > 2 * p95Ratio * (incumbentMs + 1)
    ? `it took ${candidateMs} ms beside ${incumbentMs}`
    : null;
}

function medianMs(side: readonly SharedRequest[]): number {
  const times = side.flatMap(({ end, begunAtMs }) => (end === null || end.as === 'failed' ? [] : end.atMs - begunAtMs));
  return times.toSorted((a, b) => a - b)[times.length >> 1] ?? 0;
}

/** Counts the operators' advances that were not refused. An order that skips all stages counts as `Infinity`. */
function advancesBefore({ world, id, target, isHurried }: RolloutHistory, untilMs: number): number {
  const fromMs = world.ledger.of('told-phase').find(({ transaction }) => transaction === id)?.atMs ?? 0;
  const advances = world.traffic.advances.filter((advance) => {
    return advance.target === target && !advance.isRefused && advance.atMs >= fromMs && advance.atMs <= untilMs;
  });
  return isHurried || advances.some(({ all }) => all)
    ? Infinity
    : new Set(advances.map(({ operation }) => operation)).size;
}

function unsafeShares({ world, id, orders, mayShareAtGate }: RolloutHistory): readonly Finding[] {
  const why = ({ order, atMs }: Ordered): string | null => {
    const { activation } = order.candidate;
    if (mayShareAtGate) return null;
    if (world.processes.get(activation)?.stateful === true) return order.readsOnly ? null : 'would get writes';
    const isReady = world.ledger.of('ready').some((ready) => ready.activation === activation && ready.atMs <= atMs);
    return isReady ? null : 'got a share before it was Ready';
  };
  const wrong = orders.find((change) => why(change) !== null);
  return wrong === undefined ? [] : [{ atMs: wrong.atMs, detail: `the candidate of ${id} ${why(wrong)}` }];
}

function leftoverShares({ world, id, orders, endAt }: RolloutHistory): readonly Finding[] {
  const last = orders.at(-1);
  const next = world.traffic.changes
    .slice(last && world.traffic.changes.indexOf(last) + 1)
    .find(({ route }) => route === last?.route);
  if (endAt === Infinity || (next !== undefined && next.ledgerAt <= endAt)) return [];
  return [{ atMs: world.ledger.entries[endAt]?.atMs ?? 0, detail: `${id} has ended, and its share stands` }];
}

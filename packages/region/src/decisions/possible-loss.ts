import type { Sending } from '../model/beat.ts';
import type { Claim } from '../model/claim.ts';
import type { FailoverLoss } from '../model/view.ts';

const since = (atMs: number): FailoverLoss => ({ kind: 'since', since: new Date(atMs).toISOString(), reason: null });
const NOT_COPIED: FailoverLoss = { kind: 'everything', since: null, reason: 'its first copy is not complete yet' };

/**
 * What a failover would lose, by the copy that a taker would choose. It names a time and no span, so it stays true
 * however long the next copy takes. Returns `undefined` if the service keeps no data on its machine.
 */
export function possibleLossOf({ pinned, source }: Claim, sending: Sending | null): FailoverLoss | undefined {
  if (sending?.whole === true && Object.keys(sending.positions).length === 0) return undefined;
  if (pinned === null) return NOT_COPIED;
  // Newer copies may exist, but a taker may not use them (R10).
  if (pinned !== undefined) return since(pinned.untilMs);
  if (sending?.whole === true && sending.untilMs !== null) {
    return { ...since(sending.untilMs), ...(sending.round && { round: sending.round }) };
  }
  if (source?.copy) return Object.keys(source.copy.positions).length === 0 ? undefined : since(source.copy.untilMs);
  if (sending?.whole === false) return NOT_COPIED;
  return { kind: 'unknown', since: null, reason: 'its machine has not reported a copy' };
}

/** What a service would lose together with its servers: the largest of their losses. */
export function worstLoss(losses: readonly (FailoverLoss | undefined)[]): FailoverLoss | undefined {
  const known = losses.filter((loss) => loss !== undefined);
  const [oldest] = known.toSorted((a, b) => (a.since ?? '').localeCompare(b.since ?? ''));
  return known.find(({ kind }) => kind === 'everything') ?? oldest;
}

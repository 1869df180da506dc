import type { ContinuityRecord } from '../../records/continuity.ts';
import { deployableOf, type Replica } from '../../records/replica.ts';
import { unrecordedHolder } from '../checks/lease-check.ts';
import { agreedPosition } from '../checks/rows.ts';
import { nextLookMs } from '../steps/deadline.ts';
import type { EffectOf } from '../steps/effects.ts';
import { bootOf } from '../steps/evidence.ts';
import { ask, retryAfter, retryDelayMs } from '../steps/steps.ts';
import { type ContinuityEvidence, lookAt, type RestartSteps, rest, saveRecord } from './restart-steps.ts';

/** The shortest wait before Idunn retries creating or retiring a spare activation. */
const PATIENCE_MS = 5_000;

/**
 * Keeps one activation minted in advance, so that a restart needs only a record and a spawn. Idunn records the id
 * before it mints. It also marks a spare as leaving before it retires the spare, because the spare's release may be
 * admitted again (I6).
 */
export function* keepSpareActivation(e: ContinuityEvidence, replica: Replica): RestartSteps {
  const { spare } = e.record;
  if (spare !== null) {
    if (spareFits(e, replica)) return yield* retrySlowly(e, mintOf(replica, spare.activation));
    if (spare.leaving !== true) yield saveRecord({ ...e.record, spare: { ...spare, leaving: true } });
    yield* retrySlowly(e, { kind: 'retire', activation: spare.activation });
  }
  const fresh = { activation: e.fresh.activation, incarnation: replica.incarnation, bootId: bootOf(e) };
  const beside = hasSecrets(e) ? { beside: replica.document.activation } : {};
  yield saveRecord({ ...e.record, spare: { ...fresh, ...beside } });
}

/** The activation prepared in advance for the next restart, or `null`. */
export function spareFor(e: ContinuityEvidence, replica: Replica): string | null {
  const { spare } = e.record;
  return spare !== null && spareFits(e, replica) && isUntouched(e) ? spare.activation : null;
}

function spareFits(e: ContinuityEvidence, { incarnation, document }: Replica): boolean {
  const { spare } = e.record;
  if (spare === null || spare.leaving === true) return false;
  // A spare falls back on the secrets that it was minted with, so those must not be older than the running replica's.
  if (hasSecrets(e) && spare.beside !== document.activation) return false;
  return spare.incarnation === incarnation && spare.bootId === bootOf(e);
}

const hasSecrets = ({ plan }: ContinuityEvidence): boolean => plan.launch.secrets.length > 0;

/**
 * True if the rows show that the spare was never launched. Unreadable rows, or rows that name an unknown activation, do
 * not show that (I1, I10).
 */
function isUntouched(e: ContinuityEvidence): boolean {
  const row = agreedPosition(e.rows);
  return e.plan.state === null || (row !== null && !namesSpare(e) && unrecordedHolder(e, row, false) === null);
}

/** The spare that remains after a restart. A spare that the rows name was already launched and must be retired. */
export function spareBeside(e: ContinuityEvidence, launched: string): ContinuityRecord['spare'] {
  const { spare } = e.record;
  if (spare === null || spare.activation === launched) return null;
  return namesSpare(e) ? { ...spare, leaving: true } : spare;
}

/**
 * Restored records may list the lease holder as a spare. Nothing starts until that holder is confirmed gone (I1, I7).
 */
export function* awaitLaunchedSpare(e: ContinuityEvidence, lost: string): RestartSteps {
  const { spare } = e.record;
  if (spare === null || e.plan.state === null) return;
  yield* lookAt(e, 'rows');
  if (!namesSpare(e) || e.holder.found.kind === 'absent') return;
  const why = `the lease row names ${spare.activation}, which was only kept for the next restart`;
  yield rest({
    concerns: [{ code: 'lease-row-unexpected', detail: `${lost}; ${why}` }],
    wait: { what: `the lease: ${why}`, remedy: 'idunn inspect' },
    wakeAtMs: nextLookMs(e),
  });
}

const namesSpare = ({ record, rows }: ContinuityEvidence): boolean =>
  rows.kind === 'seen' && Object.values(rows.value).some(({ activation }) => activation === record.spare?.activation);

export const mintOf = (replica: Replica, activation: string): EffectOf<'mint'> => ({
  kind: 'mint',
  subject: deployableOf(replica),
  activation,
  ahead: true,
});

function* retrySlowly(e: ContinuityEvidence, effect: EffectOf<'mint'> | EffectOf<'retire'>): RestartSteps {
  const { outcome, atMs, attempts } = yield* ask(e, effect);
  if (!outcome.ok) yield retryAfter(e, effect, rest({ wakeAtMs: atMs + PATIENCE_MS + retryDelayMs(attempts) }));
}

import { type EngineApi, type EngineEvent, recordsOf, TAGS_ACTOR } from '@idunn/authority';
import { errorLineOf, withoutOutput } from '@idunn/client/words';
import { type RecordStore, type Timers, Turns } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { FAILURE_KIND, type FailureRecord, keyIn } from './record.ts';

/** How long a client has to begin following a command, which may have failed before the client connects. */
export const FOLLOW_GRACE_MS = 5_000;
const FAILED: ReadonlySet<string> = new Set(['rejected', 'aborted', 'expired', 'rolled-back']);
const REASON_CHARACTERS = 2_000;

export interface FailuresDeps {
  readonly store: Pick<RecordStore, 'list' | 'commit'>;
  readonly timers: Timers;
  readonly transaction: EngineApi['transaction'];
  /** The commit that a transaction tried. Its outcome names only the version that still serves. */
  readonly triedCommit?: (transaction: string) => Promise<string | undefined>;
  /** Called when `detailOf` may have changed. */
  changed(target: string): void;
  onFault(fault: unknown, target: string): void;
}

/**
 * Remembers a target's failed deployment if no client was following it. The failure is forgotten once a client follows
 * that transaction, or a later deployment succeeds.
 */
export class UnseenFailures {
  readonly #deps: FailuresDeps;
  readonly #records = new Map<string, FailureRecord>();
  /** For each target whose failure is still within `FOLLOW_GRACE_MS`, the function that cancels that timer. */
  readonly #graces = new Map<string, () => void>();
  readonly #followers = new Set<{ readonly transaction: string }>();
  readonly #turns = new Turns();

  constructor(deps: FailuresDeps) {
    this.#deps = deps;
  }

  async start(): Promise<void> {
    for (const { value } of await recordsOf(this.#deps.store, FAILURE_KIND, null)) {
      const record = value as unknown as FailureRecord;
      this.#records.set(record.target, record);
      this.#deps.changed(record.target);
    }
  }

  detailOf(target: string): string | null {
    return this.#graces.has(target) ? null : (this.#records.get(target)?.detail ?? null);
  }

  /** A client follows the transaction until the returned function is called. */
  follow(transaction: string): () => void {
    const follower = { transaction };
    this.#followers.add(follower);
    // Queue this, because the failure may still be on its way to the store.
    this.#inTurn(transaction, async () => {
      const failure = [...this.#records.values()].find((record) => record.transaction === transaction);
      if (failure !== undefined) await this.#keep(failure.target, null);
    });
    return () => this.#followers.delete(follower);
  }

  hear(event: EngineEvent): void {
    if (event.event !== 'outcome' || event.replica !== undefined) return;
    const { target, transaction, outcome, refusal } = event;
    const isFollowed = [...this.#followers].some((follower) => follower.transaction === transaction);
    const isUnseen = FAILED.has(outcome) && !isFollowed;
    // Only two cases matter: a failure that nobody followed, and another outcome that may clear a stored failure.
    if (!isUnseen && (FAILED.has(outcome) || !this.#records.has(target))) return;
    this.#inTurn(target, async () => {
      const tx = await this.#deps.transaction(transaction);
      if (!isUnseen) {
        const isSettled = ['deploy', 'rollback', 'down'].includes(tx?.kind ?? 'down') || tx?.kind === 'remove';
        if (isSettled && outcome !== 'cancelled') await this.#keep(target, null);
        return;
      }

      // The watch reports its own rollback.
      if (tx === null || !['deploy', 'rollback'].includes(tx.kind) || tx.actor === 'watch') return;
      const revision = await this.#deps.triedCommit?.(transaction);
      const commit = revision === undefined ? '' : ` of ${MARKS.commit}${revision.slice(0, 12)}`;
      const reason = withoutOutput(refusal?.reason ?? outcome).slice(0, REASON_CHARACTERS);
      const errorLine = refusal && errorLineOf(refusal)?.slice(0, REASON_CHARACTERS);
      const printed = errorLine ? MARKS.printed + errorLine : '';
      const what = tx.actor === TAGS_ACTOR ? `update to ${tx.reason}` : `deployment${commit} by ${tx.actor}`;
      const detail = `The ${what} failed (${transaction}): ${reason}${printed}`;

      // During the grace the incident of an earlier failure closes, so this failure gets its own notice.
      this.#graces.get(target)?.();
      const endGrace = (): void => {
        this.#graces.delete(target);
        this.#deps.changed(target);
      };
      this.#graces.set(target, this.#deps.timers.after(FOLLOW_GRACE_MS, endGrace));
      await this.#keep(target, { schema: 'idunn.unseen-failure/v1', target, transaction, detail });
    });
  }

  async stop(): Promise<void> {
    await this.#turns.take('failures', async () => {});
    for (const cancel of this.#graces.values()) cancel();
  }

  #inTurn(about: string, work: () => Promise<void>): void {
    this.#turns.take('failures', work).catch((fault: unknown) => this.#deps.onFault(fault, about));
  }

  /** Reports a failure, and then stores it. The report comes first, because a full disk may be the very cause. */
  async #keep(target: string, next: FailureRecord | null): Promise<void> {
    if (next === null) this.#records.delete(target);
    else this.#records.set(target, next);
    this.#deps.changed(target);
    await this.#deps.store.commit({ mutations: [{ key: keyIn(FAILURE_KIND, target), expect: 'any', next }] });
  }
}

import type { Correlation } from '@idunn/authority';
import type { Digest, Envelope } from '@idunn/kernel';
import type {
  Disagreement,
  IncarnationKey,
  ObservedStatus,
  ObserverRequest,
  PresentStatement,
  ReadyReceipt,
} from '@idunn/readiness';
import { MAX_CORRELATIONS } from './limits.ts';

/**
 * Holds the observer's newest verified statement about each incarnation. Each method that updates a correlation returns
 * it if more than its age has changed, and otherwise `null`.
 */
export class Correlations {
  readonly #held = new Map<IncarnationKey, Correlation>();

  get(key: IncarnationKey): Correlation | null {
    return this.#held.get(key) ?? null;
  }

  clear(): void {
    this.#held.clear();
  }

  /** A statement replaces the presence. A Ready receipt is kept only for the same activation and epoch (I5). */
  present(statement: PresentStatement, atMs: number): Correlation | null {
    const { incarnation, activation, state, epoch, presenceSequence, fresh, disagreements } = statement;
    const current = this.get(incarnation);
    const before = current?.ready ?? null;
    // A statement that a presence has gone stale is no sign of life, so the earlier time is kept.
    const lapsed = !fresh && current?.activation === activation && current.present?.sequence === presenceSequence;
    const observedAtMs = (lapsed ? current.present?.observedAtMs : undefined) ?? atMs;
    const isWell = fresh && state === 'active' && disagreements.length === 0;
    const isSameRun = before !== null && before.activation === activation && before.epoch === epoch;
    return this.#put({
      incarnation,
      activation,
      present: { state, epoch, sequence: presenceSequence, observedAtMs, fresh },
      ready: isWell && isSameRun ? before : null,
      disagreements: disagreements.map(plain),
    });
  }

  /** A receipt counts only together with a matching statement (I4). */
  ready(signed: { receipt: ReadyReceipt; digest: Digest; envelope: Envelope }, atMs: number): Correlation | null {
    const { incarnation, activation, epoch, presenceSequence: sequence } = signed.receipt;
    const last = this.get(incarnation);
    if (last === null || last.activation !== activation || last.present === null) return null;
    if (last.present.epoch !== epoch || !last.present.fresh || last.disagreements.length > 0) return null;
    const { digest: receipt, envelope } = signed;
    return this.#put({ ...last, ready: { receipt, activation, epoch, sequence, observedAtMs: atMs, envelope } });
  }

  /** Replaces an incarnation's correlation with the status that the observer reports. */
  standing(status: ObservedStatus, atMs: number, receipts: ReadonlyMap<Digest, Envelope> | null): Correlation | null {
    const { incarnation, activation, present, ready } = status;
    const envelope = ready && receipts?.get(ready.receipt);
    const before = this.get(incarnation)?.ready ?? null;
    return this.#put({
      incarnation,
      activation,
      present:
        present === null
          ? null
          : {
              state: present.state,
              epoch: present.epoch,
              sequence: present.presenceSequence,
              observedAtMs: atMs,
              fresh: present.fresh,
            },
      ready:
        ready === null || activation === null
          ? null
          : before?.receipt === ready.receipt
            ? before
            : {
                receipt: ready.receipt,
                activation,
                epoch: ready.epoch,
                sequence: ready.presenceSequence,
                observedAtMs: atMs,
                ...(envelope && { envelope }),
              },
      disagreements: status.disagreements.map(plain),
    });
  }

  /** Applies a request that the observer acknowledged, until its next statement arrives. */
  acknowledged(request: ObserverRequest): Correlation | null {
    switch (request.kind) {
      case 'anchor':
        return null;
      case 'publish-expected':
        return this.get(request.incarnation) === null ? this.#put(bare(request.incarnation, null)) : null;
      case 'publish-activation': {
        const { incarnation, activation } = request.activation;
        return this.get(incarnation)?.activation === activation ? null : this.#put(bare(incarnation, activation));
      }
      case 'demote':
        // Demoting an activation that was already replaced must not clear the current one.
        return this.get(request.incarnation)?.activation === request.activation
          ? this.#put(bare(request.incarnation, null))
          : null;
      case 'withdraw':
        this.#held.delete(request.incarnation);
        return null;
    }
  }

  #put(next: Correlation): Correlation | null {
    const before = this.get(next.incarnation);
    if (before === null && this.#held.size >= MAX_CORRELATIONS) return null;
    this.#held.set(next.incarnation, next);
    return before !== null && wordOf(before) === wordOf(next) ? null : next;
  }
}

const plain = ({ code, detail }: Disagreement): Disagreement => ({ code, detail });

export const bare = (incarnation: IncarnationKey, activation: string | null): Correlation => ({
  incarnation,
  activation,
  present: null,
  ready: null,
  disagreements: [],
});

/** The correlation without its sequence and time, for detecting changes. */
export const wordOf = ({ activation, present, ready, disagreements }: Correlation): string =>
  JSON.stringify([activation, present?.state, present?.epoch, present?.fresh, ready?.receipt, disagreements]);

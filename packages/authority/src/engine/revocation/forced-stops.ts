import { type Digest, moment, StoreFault } from '@idunn/kernel';
import { describeState } from '../../decisions/checks/permit.ts';
import { whyRestoredElsewhere } from '../../decisions/region/home.ts';
import { beginForcedStop } from '../../decisions/revocation/forced-stop.ts';
import { servedBy } from '../../decisions/revocation/uses.ts';
import { isFurther, targetOf } from '../../model/replica-name.ts';
import type { ReleaseRecord } from '../../records/release.ts';
import { askedEntry, type Requester, requesterIn } from '../../records/requester.ts';
import { flipsOf, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { put, type Versioned } from '../journal.ts';
import type { ReleaseRegistry, RevocationCore } from './release-registry.ts';

interface Host {
  readonly target: string;
  readonly record: Versioned<TargetRecord> | null;
  invalidate(): void;
  dropReadings(): void;
  began(record: Versioned<TargetRecord>, transaction: Versioned<TransactionRecord>): void;
}

/** Names a plan rather than a build, because the same build may be accepted as another package or from another ref. */
type StopRequest = Requester & { readonly plan: Digest };

/**
 * Takes down targets that serve a revoked build. The build's record is the durable intent (I6). Each actor compares it
 * with its target's record in every turn, so neither a crash nor a late handover leaves the build running. A target on
 * a destroyed machine is taken down the same way, and so is one that was restored elsewhere.
 */
export class ForcedStops {
  readonly #core: RevocationCore;
  readonly #registry: ReleaseRegistry;
  readonly #requests = new Map<string, StopRequest>();
  /** Targets that have a `release-revoked` incident. */
  readonly #reported = new Set<string>();

  constructor(core: RevocationCore, registry: ReleaseRegistry) {
    this.#core = core;
    this.#registry = registry;
  }

  request(target: string, requested: StopRequest | null): void {
    if (requested === null) this.#requests.delete(target);
    else this.#requests.set(target, requested);
  }

  /**
   * Runs within the actor's turn, so that nothing else writes the target meanwhile. Returns `null` if there is nothing
   * to do.
   */
  turn(actor: Host): Promise<void> | null {
    const stored = actor.record;
    if (stored === null) return null;
    const machine = this.#core.machines?.of(actor.target)?.evidence;
    if (machine?.standing === 'destroyed' && servedBy(stored.value).length > 0) {
      return this.#begin(actor, stored, { actor: 'idunn', tenant: 'local', reason: `${machine.name} was destroyed` });
    }
    if (whyRestoredElsewhere(this.#core.ports.home?.standing(actor.target)) && servedBy(stored.value).length > 0) {
      return this.#begin(actor, stored, {
        actor: 'idunn',
        tenant: 'local',
        reason: 'it was restored on another machine',
      });
    }

    if (this.#registry.barred === undefined && this.#requests.size + this.#reported.size === 0) return null;
    const served = servedBy(stored.value);
    const revoked = served.map(({ build }) => this.#revoked(build)).find((record) => record !== null);
    if (revoked !== undefined) {
      return this.#begin(actor, stored, { ...requesterIn(revoked), reason: describeState(revoked).slice(0, -1) });
    }
    const requested = this.#requests.get(targetOf(actor.target));
    if (requested !== undefined && served.some(({ plan }) => plan === requested.plan))
      return this.#begin(actor, stored, requesterIn(requested));
    return isFurther(actor.target) ? null : this.#report(stored.value);
  }

  #revoked(build: Digest | undefined): ReleaseRecord | null {
    const record = build === undefined ? undefined : this.#registry.barred?.[build];
    return record?.state === 'revoked' ? record : null;
  }

  async #begin(actor: Host, stored: Versioned<TargetRecord>, by: Requester): Promise<void> {
    const { ports, journal } = this.#core;
    const now = moment(ports.clock);
    const begun = beginForcedStop(stored.value, ports.ids.fresh('tx'), by, now);
    if (begun === null) return;
    const { transaction, target } = begun;
    const { id, request } = transaction;
    const body = { transaction: id, operation: id, request };

    const result = await journal.commit(
      [put('transaction', id, transaction, 'absent'), put('target', actor.target, target, stored.generation)],
      [askedEntry(transaction, { kind: 'command.accepted', subject: actor.target, atMs: now.wallMs, body })],
    );
    if (result.kind === 'unknown') throw new StoreFault('store-write-failed', result.because);
    if (result.kind === 'conflict') return actor.invalidate();
    const [txGeneration = 0, targetGeneration = 0] = result.generations;
    actor.dropReadings();
    actor.began({ value: target, generation: targetGeneration }, { value: transaction, generation: txGeneration });
  }

  /**
   * A target that is down but desired up has an incident, until another build serves or an operator runs `idunn down`.
   */
  #report(record: TargetRecord): Promise<void> | null {
    const { target, down } = record;
    const revoked = down === undefined ? null : this.#revoked((down.last ?? flipsOf(record)[0])?.build);
    return revoked === null && !this.#reported.has(target) ? null : this.#reportNow(target, revoked);
  }

  async #reportNow(target: string, revoked: ReleaseRecord | null): Promise<void> {
    const desired = await this.#core.journal.read('desired', target);
    const detail =
      revoked !== null && desired?.value.desired === 'up' ? `${target} is down. ${describeState(revoked)}` : null;
    if (detail === null) this.#reported.delete(target);
    else this.#reported.add(target);
    this.#core.incidents.report(target, new Map(detail === null ? [] : [['release-revoked', detail]]), 'releases');
  }
}

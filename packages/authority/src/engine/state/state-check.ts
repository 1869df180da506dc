import { type StateContract, traitsOf } from '@idunn/config';
import { type Digest, type Evidence, type Refusal, refusal, seen } from '@idunn/kernel';
import { hadState, isDelivered, markingOf, whyOtherState, whyStateGone } from '../../decisions/state/judge.ts';
import { asksForNewState, isAboutToStart } from '../../decisions/state/steps.ts';
import type { Effect } from '../../decisions/steps/effects.ts';
import type { CommonEvidence, StateEvidence } from '../../decisions/steps/evidence.ts';
import { targetOf } from '../../model/replica-name.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import type { LeasePort, StateSight } from '../../ports/lease-port.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { TargetActor } from '../actor/actor.ts';
import { type EngineCore, readOn } from '../core.ts';
import type { CheckedEffect, StateQuestions } from './state-questions.ts';

interface StateFinding extends StateEvidence {
  /** Why the state root could not be read. */
  readonly unread: string | null;
}

interface Memory {
  last: StateEvidence;
  /** The state's location when the admitted process was first seen using it. */
  held?: { readonly activation: string; readonly places: StateSight['places'] };
}

const NOT_SEEN: StateEvidence = { id: null, gone: null };

/** Compares the contents of a state root with the target's known state (I15). */
export class StateCheck implements StateQuestions {
  readonly #core: EngineCore;
  readonly #actors: ReadonlyMap<string, TargetActor>;
  readonly #memory = new WeakMap<TargetActor, Memory>();

  constructor(core: EngineCore, actors: ReadonlyMap<string, TargetActor>) {
    this.#core = core;
    this.#actors = actors;
  }

  async before(target: string, effect: CheckedEffect): Promise<Refusal | null> {
    const state = await this.#usedBy(target, effect);
    // Only the first replica's record knows which state the service has.
    return state === null ? null : toRefusal(state, await this.look(targetOf(target), state, effect.kind));
  }

  async whyNot(target: string, state: StateContract | null): Promise<Refusal | null> {
    return state === null ? null : toRefusal(state, await this.look(target, state, 'watch'));
  }

  async beforeUndo(target: string, state: StateContract | null): Promise<Refusal | null> {
    const { ports } = this.#core;
    const { lease } = machineFor(ports, target);
    const actor = this.#actors.get(target);
    if (state === null || actor?.firstInQueue?.request.kind === 'restore') return null;
    const reading = await (lease.look?.(state) ?? lookAtClaim(lease, state));
    // An unreadable root is not refused. It cannot be inspected once an exchange of the state has begun, and that
    // exchange must be finished.
    if (reading.kind === 'unknown' || !actor?.record) return null;
    const sight = reading.kind === 'seen' ? reading.value : null;
    return whyOtherState({
      target: actor.record.value,
      root: state.root,
      sight,
      readsMarker: lease.look !== undefined,
    });
  }

  async evidence(tx: TransactionRecord, state: StateContract, rows: CommonEvidence['rows']): Promise<StateEvidence> {
    const actor = this.#actors.get(tx.target);
    const last = (actor && this.#memory.get(actor)?.last) ?? NOT_SEEN;
    const isConcerned = isAboutToStart(tx) || 'passage' in tx.state;
    if (!isConcerned || this.#core.machines?.of(tx.target)?.isResponsive === false) return { ...last, gone: null };
    const isInDoubt = tx.state.phase === 'planned' || last.gone !== null || rows.kind === 'absent';
    return isInDoubt ? readOn(this.#core, tx.target, () => this.look(tx.target, state, 'decision')) : last;
  }

  /** Inspects the state root now, and updates the marker's list of stores. Throws if the machine is silent. */
  async look(target: string, state: StateContract, use: Effect['kind'] | 'decision' | 'watch'): Promise<StateFinding> {
    const { ports, reader } = this.#core;
    const { lease } = machineFor(ports, target);
    const actor = this.#actors.get(target);
    const activationBefore = actor?.standing?.document.activation;
    const reading = await (lease.look?.(state) ?? lookAtClaim(lease, state));
    const record = actor?.record?.value;
    if (actor === undefined || record === undefined) return { ...NOT_SEEN, unread: null };
    if (reading.kind === 'unknown') return { ...NOT_SEEN, unread: hadState(record) ? reading.because : null };

    const sight = reading.kind === 'seen' ? reading.value : null;
    const memory = this.#memory.get(actor) ?? { last: NOT_SEEN };
    this.#memory.set(actor, memory);
    // An activation counts as running only if it was the same before and after the read.
    const running = activationBefore === actor.standing?.document.activation ? activationBefore : undefined;
    const isGivenUp = use !== 'watch' && actor.firstInQueue !== null && asksForNewState(actor.firstInQueue);
    const owner = `${reader.options.fleet}/${target}`;
    const facts = { target: record, home: ports.home?.standing(target), root: state.root, sight };
    const gone = whyStateGone({
      ...facts,
      readsMarker: lease.look !== undefined,
      heldAt: memory.held?.activation === running && !isGivenUp ? memory.held?.places : undefined,
      owner: use === 'watch' ? owner : undefined,
    });

    const finding = { id: gone === null ? (sight?.id ?? null) : null, gone, unread: null };
    memory.last = finding;
    if (gone !== null || sight === null) return finding;
    if (use === 'watch' && running !== undefined) memory.held = { activation: running, places: sight.places };
    // A failed marker write, e.g. on a full disk, blocks nothing. The next check retries.
    if (sight.lacks.length > 0) {
      // The marker belongs to a removed target, and this target never had the missing stores.
      if (use === 'prepare-lease') await lease.mark?.(state, 'accept');
    } else if (sight.owner === owner && !isDelivered(facts)) {
      const marking = markingOf(sight, use === 'watch' ? record : null);
      if (marking !== null) await lease.mark?.(state, marking);
    }
    return finding;
  }

  async #usedBy(target: string, effect: CheckedEffect): Promise<StateContract | null> {
    const stateOf = async (plan: Digest): Promise<StateContract | null> =>
      (await this.#core.library.plan(plan))?.state ?? null;
    if (effect.kind !== 'grant' && effect.kind !== 'publish-route') {
      return stateOf('subject' in effect ? effect.subject.plan : effect.plan);
    }
    const actor = this.#actors.get(target);
    const at = actor?.runs.get(actor.record?.value.takenBy ?? '')?.tx.state;
    const state = at && 'passage' in at && at.passage ? await stateOf(at.passage.successor.subject.plan) : null;
    // Only a lease file needs the check. A managed program finds its grant in the same database that it writes.
    return state?.lease === 'file' ? state : null;
  }
}

export const whyUnread = (state: StateContract, because: string): Refusal => {
  const what = traitsOf(state).hasServer ? 'state' : `state root ${state.root}`;
  return refusal('lease-row-unreadable', `The ${what} cannot be read: ${because}.`);
};

const toRefusal = (state: StateContract, { gone, unread }: StateFinding): Refusal | null =>
  unread === null ? gone : whyUnread(state, unread);

/** The fallback for a driver that cannot read markers: describes the state from its owner claim alone. */
async function lookAtClaim(lease: LeasePort, state: StateContract): Promise<Evidence<StateSight>> {
  const claim = await lease.readClaim(state);
  if (claim.kind === 'unknown') return claim;
  const owner = claim.kind === 'seen' ? `${claim.value.fleet}/${claim.value.target}` : null;
  const epoch = claim.kind === 'seen' ? claim.value.highestEpoch : null;
  return seen({ id: null, owner, epoch, hasStores: false, lacks: [], places: {}, isOutdated: false, isInUse: false });
}

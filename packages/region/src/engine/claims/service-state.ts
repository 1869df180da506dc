import { absent, type Evidence, type Outcome, refusal, refused, seen, unknown } from '@idunn/kernel';
import type { ActionKind, ServiceAction } from '../../decisions/service/action.ts';
import { known, type ServiceEvidence } from '../../decisions/service/evidence.ts';
import {
  type ActionResult,
  afterFailure,
  afterSuccess,
  forNewStamp,
  NO_MEMORY,
  restMs,
} from '../../decisions/service/memory.ts';
import { isPinOutlived } from '../../decisions/service/pinned.ts';
import { restrictedStepOf } from '../../decisions/service/taking.ts';
import type { Claim } from '../../model/claim.ts';
import type { Tenure } from '../../model/tenure.ts';
import type { Mark } from '../../ports/copies.ts';
import type { LocalService } from '../../ports/services.ts';
import { ClaimView } from './claim-view.ts';
import type { ClaimsContext } from './context.ts';
import { eventsOfClaim, eventsOfTenure } from './events.ts';
import { perform } from './perform.ts';
import { Unpinning } from './unpinning.ts';

const UNSEEN = unknown('it was not read yet');
/** How long an operator's request for a site counts. */
const ASKED_FOR_MS = 60_000;

/** What one daemon knows of one service, and how each action changes that. */
export class ServiceState {
  readonly view: ClaimView;
  readonly unpinning: Unpinning;
  heardStamp = 0;
  #tenure: Tenure | null;
  #local: Evidence<LocalService> = UNSEEN;
  #mark: Evidence<Mark> = UNSEEN;
  #stale = { local: true, mark: true };
  #memory = NO_MEMORY;
  #askedUntilMs = Number.NEGATIVE_INFINITY;
  /** When this daemon last tried to write a claim with a new stamp. An arrival's duration counts from then. */
  #lastTake: { readonly stamp: number; readonly atMs: number } | null = null;
  readonly #restUntilMs = new Map<ActionKind, number>();
  readonly #context: ClaimsContext;
  readonly #service: string;
  readonly #wake: () => void;

  constructor(context: ClaimsContext, service: string, tenure: Tenure | null, wake: () => void) {
    this.#context = context;
    this.#service = service;
    this.#tenure = tenure;
    this.#wake = wake;
    this.unpinning = new Unpinning(context.ports, service);
    this.view = new ClaimView(context.ports, service, (before) => this.#claimChanged(before));
  }

  evidence(): ServiceEvidence {
    const claim = known(this.view.claim);
    const siblings = claim === null ? [] : this.#context.siblingsOf(claim).map((sibling) => sibling.evidence());
    return { ...this.ownEvidence(), ...(siblings.length > 0 && { siblings }) };
  }

  /** The evidence without that of the other services of the set. */
  ownEvidence(): ServiceEvidence {
    const { ports, me } = this.#context;
    const { roster, copies, clock } = ports;
    const home = known(this.view.claim)?.home ?? null;
    const nowMs = clock.monotonicMs();
    const siteCopy = ports.sites?.of(this.#service);
    return {
      me,
      standing: roster.standing(),
      isBucketQuick: roster.isBucketQuick(),
      floor: roster.floor(),
      claim: this.view.claim,
      claimKnownForMs: this.view.knownForMs,
      pinOutlivedMs: this.unpinning.forMs,
      proof: home === null ? null : roster.proofOf(home),
      homeMissedForMs: home === null ? 0 : roster.missedForMs(home.member),
      heardStamp: this.heardStamp,
      peers: roster.peers(),
      claims: this.#context.claims(),
      isSetUnknown: this.#context.isReadingClaims(),
      tenure: this.#tenure,
      local: this.#local,
      mark: this.#mark,
      sending: copies.sending(this.#service),
      following: copies.following(this.#service),
      ...(siteCopy && { siteCopy }),
      ...(nowMs < this.#askedUntilMs && { isAskedFor: true }),
      memory: this.#memory,
      resting: [...this.#restUntilMs].filter(([, untilMs]) => nowMs < untilMs).map(([kind]) => kind),
      wallMs: clock.wallMs(),
      freshId: 'unused',
    };
  }

  askFor(): void {
    this.#askedUntilMs = this.#context.ports.clock.monotonicMs() + ASKED_FOR_MS;
  }

  /** Call this after the engine acted. Only its actions on a serving home can change the mark. */
  localChanged(): void {
    this.#stale = { local: true, mark: this.#stale.mark || this.#tenure?.phase === 'serving' };
  }

  /** Rereads what may have changed on this machine, until nothing changes during the read. */
  async look(): Promise<void> {
    const { services, copies } = this.#context.ports;
    let stale = {
      local: this.#stale.local || this.#local.kind === 'unknown',
      mark: this.#stale.mark || this.#mark.kind === 'unknown',
    };
    while (stale.local || stale.mark) {
      this.#stale = { local: false, mark: false };
      if (stale.local) this.#local = await services.read(this.#service);
      if (stale.mark) this.#mark = this.#hasData() ? await copies.mark(this.#service) : absent;
      stale = this.#stale;
    }
    const claim = known(this.view.claim);
    if (claim !== null && isPinOutlived(this.evidence(), claim)) this.unpinning.begin();
  }

  /** Performs an action and remembers its result. `over` is the version of the claim that the decision saw. */
  async act(action: ServiceAction, over: string | null): Promise<Outcome<ActionResult>> {
    const { ports } = this.#context;
    const stamp = known(this.view.claim)?.stamp;
    if (action.kind === 'write-claim' && action.claim.stamp !== stamp) {
      this.#lastTake = { stamp: action.claim.stamp, atMs: ports.clock.monotonicMs() };
    }

    const outcome = await this.#perform(action, over);
    const isSameStamp = stamp === undefined || stamp === known(this.view.claim)?.stamp;
    if (outcome.ok) this.#succeeded(action, outcome.value);
    else if (isSameStamp) {
      this.#memory = afterFailure(this.#memory, action, outcome.refusal);
      const backoffMs = restMs(action.kind, this.#memory.failed[action.kind]?.count ?? 1);
      this.#restUntilMs.set(action.kind, ports.clock.monotonicMs() + backoffMs);
    }
    // An action's result under one stamp does not apply to the next.
    if (!isSameStamp) this.#memory = forNewStamp(this.#memory);

    if (['arrive', 'leave', 'prepare', 'cancel-for-drain'].includes(action.kind)) this.#stale.local = true;
    const mayChangeMark = ['write-mark', 'install', 'finish'].includes(action.kind) && !outcome.ok;
    if (mayChangeMark || action.kind === 'set-aside' || action.kind === 'prepare') this.#stale.mark = true;
    return outcome;
  }

  /** The time until the first action in backoff may be retried, or `null` if there is none. */
  restEndsInMs(): number | null {
    const nowMs = this.#context.ports.clock.monotonicMs();
    const backoffEnds = [...this.#restUntilMs.values()].filter((untilMs) => untilMs > nowMs);
    return backoffEnds.length === 0 ? null : Math.min(...backoffEnds) - nowMs;
  }

  async #perform(action: ServiceAction, over: string | null): Promise<Outcome<ActionResult>> {
    try {
      const step = restrictedStepOf(action, known(this.view.claim));
      const why = step === null ? null : await this.#context.ports.whyNot(step, this.#service);
      if (why !== null) return refused(why);
      if (action.kind !== 'write-claim')
        return await perform(this.#context.ports, this.#service, action, this.unpinning);
      const written = await this.view.write(action.claim, over);
      return written.ok ? { ok: true, value: {} } : written;
    } catch (fault) {
      return refused(refusal('engine-fault', `${action.kind} of ${this.#service} failed: ${String(fault)}.`));
    }
  }

  #succeeded(action: ServiceAction, result: ActionResult): void {
    const take = action.kind === 'arrive' && action.stamp === this.#lastTake?.stamp ? this.#lastTake : null;
    const timing = take === null ? {} : { arrivalMs: this.#context.ports.clock.monotonicMs() - take.atMs };
    this.#memory = afterSuccess(this.#memory, action, { ...result, ...timing });
    if (action.kind === 'write-mark' || action.kind === 'finish') this.#mark = seen(action.mark);
    if (result.installed !== undefined) this.#mark = seen(result.installed.mark);
    if (action.kind !== 'record') return;
    const events = eventsOfTenure(this.#tenure, action.tenure);
    this.#tenure = action.tenure;
    for (const event of events) this.#context.tell(event);
  }

  #hasData(): boolean {
    const isHeld = this.#tenure !== null && this.#tenure.phase !== 'gone';
    return isHeld || known(this.view.claim)?.home?.member === this.#context.me.member;
  }

  #claimChanged(before: Claim | null): void {
    const claim = known(this.view.claim);
    if (claim?.pinned === undefined || claim.stamp !== before?.stamp) this.unpinning.reset();
    if (claim !== null && before !== null && claim.stamp !== before.stamp) {
      // A claim without a source means that the service enters the region anew. It may have been removed from this
      // machine too, so forget its packages as well.
      this.#memory = claim.source === null ? NO_MEMORY : forNewStamp(this.#memory);
      this.#restUntilMs.clear();
    }

    // Read the mark again for a first claim, or one that names an earlier boot of this machine. A claim that this boot
    // takes needs no such read, because `install` follows and reads the mark itself.
    const isEarlierRun = claim?.home?.member === this.#context.me.member && claim.home.run !== this.#context.me.run;
    if (isEarlierRun || claim?.source === null) this.#stale.mark = true;
    for (const event of claim === null ? [] : eventsOfClaim(this.#context.me, before, claim)) this.#context.tell(event);
    this.#context.claimChanged();
    this.#wake();
  }
}

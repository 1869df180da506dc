import type { NamedPolicy } from '@idunn/config';
import { absent, type Digest, type Evidence, type Refusal } from '@idunn/kernel';
import { shortBuild } from '../../decisions/checks/permit.ts';
import { policyUnreadable, type TrustEvidence, type TrustVerdict, verdictOf } from '../../decisions/checks/trust.ts';
import { subjectOf } from '../../decisions/revocation/gate.ts';
import { servedBy } from '../../decisions/revocation/uses.ts';
import type { IncidentCode } from '../../model/incident-code.ts';
import { targetOf } from '../../model/replica-name.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineCore } from '../core.ts';
import type { ReleasesApi, ReleaseUse } from '../revocation/releases-api.ts';
import type { TrustQuestions } from './trust-questions.ts';

/** Retry interval. No event signals that a trusted root or a package's documents are readable again. */
const LOOK_AGAIN_MS = 10_000;
/**
 * A policy must stay unchanged this long before it takes a target down. A half-written file may be a valid policy that
 * trusts nobody.
 */
const CONFIRM_MS = 1_000;
const CODES: ReadonlySet<IncidentCode> = new Set(['policy-unreadable', 'trust-lapsed', 'trust-unjudged']);
/** The requester recorded when a target is taken down because its build's trust has lapsed. */
const POLICY_REQUESTER = { actor: 'policy', tenant: 'local' } as const;

interface CachedVerdict {
  readonly transaction: string;
  readonly plan: Digest;
  evidence: Promise<TrustEvidence | null>;
}

interface TrustDeps {
  actorsOf(target: string): readonly TargetActor[];
  readonly takeOff: ReleasesApi['takeOff'];
}

/**
 * Checks the serving builds against their policies, one at a time: at startup, when a policy changes, and after each
 * transaction. The policy file is the durable intent of a stop (I6), so the next engine finishes any stop that this one
 * did not.
 */
export class TrustWatch implements TrustQuestions {
  readonly #core: EngineCore;
  readonly #around: TrustDeps;
  readonly #due = new Set<string>();
  /** For each target that must stop: the policy that says so, and since when. */
  readonly #stopping = new Map<string, { readonly policy: Digest; readonly sinceMs: number }>();
  /**
   * For each replica in a handover, the cached verdict on its successor. Only this watch refreshes it, so the write gap
   * never waits for a check.
   */
  readonly #kept = new Map<string, CachedVerdict>();
  readonly #timers = new Map<string, () => void>();
  #isLooking = false;
  #unsubscribe: (() => void) | undefined;

  constructor(core: EngineCore, deps: TrustDeps) {
    this.#core = core;
    this.#around = deps;
  }

  start(targets: Iterable<string>): void {
    const { ports, incidents } = this.#core;
    // Keep an existing incident open until its target has been checked.
    for (const { code, subject } of incidents.all()) {
      if (!CODES.has(code as IncidentCode)) continue;
      incidents.report(subject, new Map(), 'trust', CODES);
      this.look(subject);
    }
    this.#unsubscribe = ports.policies?.subscribe((changed) => {
      for (const target of changed) {
        // Wake waiting deployments, so that they are checked again too.
        for (const actor of this.#around.actorsOf(target)) actor.wake();
        this.look(target);
      }
    });
    for (const target of targets) this.look(target);
  }

  stop(): void {
    this.#unsubscribe?.();
    for (const cancel of this.#timers.values()) cancel();
  }

  evidence(tx: TransactionRecord): Promise<TrustEvidence | null> | null {
    const plan = this.#core.ports.trust === undefined ? undefined : subjectOf(tx)?.plan;
    if (plan === undefined) return null;
    if (!('passage' in tx.state)) return this.#evidenceOf(tx.target, plan);
    const cached = this.#kept.get(tx.target);
    if (cached?.transaction === tx.id && cached.plan === plan) return cached.evidence;
    const evidence = this.#evidenceOf(tx.target, plan);
    this.#kept.set(tx.target, { transaction: tx.id, plan, evidence });
    evidence.catch(() => this.#kept.delete(tx.target));
    return evidence;
  }

  async judged(uses: readonly ReleaseUse[]): Promise<readonly ReleaseUse[]> {
    const judgedUses: ReleaseUse[] = [];
    for (const use of uses) {
      const trust = await this.#judge(await this.#policyOf(use.target), use.plan, true);
      judgedUses.push(trust === null ? use : { ...use, trust });
    }
    return judgedUses;
  }

  async whyNoneTrusts(uses: readonly ReleaseUse[]): Promise<Refusal | null> {
    const refusals = (await this.judged(uses)).map(({ trust }) => (trust && 'why' in trust ? trust.why : null));
    return refusals.includes(null) ? null : (refusals[0] ?? null);
  }

  look(target: string): void {
    if (this.#core.ports.policies === undefined) return;
    this.#due.add(targetOf(target));
    if (!this.#isLooking) void this.#lookAtAll();
  }

  async #lookAtAll(): Promise<void> {
    this.#isLooking = true;
    for (const target of this.#due) {
      if (this.#core.stopped) break;
      this.#due.delete(target);
      this.#timers.get(target)?.();
      this.#timers.delete(target);
      await this.#lookAt(target).catch((fault: unknown) => {
        this.#core.fault(fault, target);
        this.#lookLater(target);
      });
    }
    this.#isLooking = false;
  }

  #lookLater(target: string, delayMs = LOOK_AGAIN_MS): void {
    if (this.#core.stopped) return;
    const cancel = this.#core.ports.timers.after(delayMs, () => this.look(target));
    this.#timers.set(target, cancel);
  }

  async #lookAt(target: string): Promise<void> {
    for (const actor of this.#around.actorsOf(target)) await this.#renew(actor);

    const records = this.#around.actorsOf(target).flatMap(({ record }) => record?.value ?? []);
    const served = new Map(records.flatMap(servedBy).map(({ plan, build }) => [plan, build]));
    const causes = new Map<IncidentCode, string>();
    const down = records[0]?.down;
    if (
      down?.actor === POLICY_REQUESTER.actor &&
      (await this.#core.journal.read('desired', target))?.value.desired === 'up'
    ) {
      causes.set(
        'trust-lapsed',
        `${target} was taken down. ${down.reason} idunn up ${target} starts a build that passes.`,
      );
    }

    const policy = await this.#policyOf(target);
    if (policy.kind === 'unknown') causes.set('policy-unreadable', policy.because);
    let stopRequest: Parameters<TrustDeps['takeOff']>[1] = null;
    for (const [plan, build] of policy.kind === 'unknown' ? [] : served) {
      const verdict = await this.#judge(policy, plan, false);
      if (verdict === null || verdict.kind === 'trusted') continue;
      const detail = `Build ${shortBuild(build)}: ${verdict.why.reason}`;
      causes.set(verdict.kind === 'unknown' ? 'trust-unjudged' : 'trust-lapsed', `${detail} ${verdict.why.remedy}`);
      // The first replica's plan goes first, because its stop ends all replicas.
      if (verdict.kind === 'refused' && verdict.stops)
        stopRequest ??= { ...POLICY_REQUESTER, plan, reason: detail.slice(0, 512) };
    }
    if (this.#core.stopped) return;

    // An open `trust-lapsed` incident stays open while the build cannot be judged (I10).
    const cannotJudge = causes.has('policy-unreadable') || causes.has('trust-unjudged');
    this.#core.incidents.report(target, causes, 'trust', new Set(cannotJudge ? ['trust-lapsed'] : []));
    const mustWaitMs =
      stopRequest !== null && policy.kind === 'seen' ? this.#untilConfirmedMs(target, policy.value.digest) : 0;
    if (mustWaitMs > 0) this.#lookLater(target, mustWaitMs);
    else if (cannotJudge) this.#lookLater(target);
    // `null` withdraws the stop request, either because it no longer applies or because it is not confirmed yet.
    if (stopRequest !== null || this.#stopping.delete(target))
      this.#around.takeOff(target, mustWaitMs > 0 ? null : stopRequest);
  }

  #untilConfirmedMs(target: string, policy: Digest): number {
    const nowMs = this.#core.ports.clock.monotonicMs();
    const before = this.#stopping.get(target);
    const sinceMs = before?.policy === policy ? before.sinceMs : nowMs;
    this.#stopping.set(target, { policy, sinceMs });
    return sinceMs + CONFIRM_MS - nowMs;
  }

  async #renew(actor: TargetActor): Promise<void> {
    const cached = this.#kept.get(actor.target);
    if (cached === undefined) return;
    if (actor.record?.value.takenBy !== cached.transaction) return void this.#kept.delete(actor.target);
    cached.evidence = Promise.resolve(await this.#evidenceOf(actor.target, cached.plan));
    actor.wake();
  }

  #policyOf(target: string): Promise<Evidence<NamedPolicy>> {
    return this.#core.ports.policies?.read(target) ?? Promise.resolve(absent);
  }

  async #evidenceOf(replica: string, plan: Digest): Promise<TrustEvidence | null> {
    const verdict = await this.#judge(await this.#policyOf(targetOf(replica)), plan, false);
    return verdict && { plan, verdict };
  }

  async #judge(policyReading: Evidence<NamedPolicy>, digest: Digest, anew: boolean): Promise<TrustVerdict | null> {
    if (policyReading.kind === 'unknown') return { kind: 'unknown', why: policyUnreadable(policyReading.because) };
    const { ports, library } = this.#core;
    if (ports.trust === undefined) return null;
    const plan = await library.anyPlan(digest);
    if (plan === null) throw new Error(`the plan ${digest} is not recorded`);
    const policy = policyReading.kind === 'seen' ? policyReading.value : null;
    return verdictOf(policy, await ports.trust.judge(policy, plan, anew));
  }
}

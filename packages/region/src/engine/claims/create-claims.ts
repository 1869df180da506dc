import { canonicalJson } from '@idunn/kernel';
import { known } from '../../decisions/service/evidence.ts';
import { standingOf } from '../../decisions/service/may-run.ts';
import { isInCut } from '../../decisions/service/reading.ts';
import { followedOf, hostedOf, troublesOf } from '../../decisions/service/report.ts';
import { servedSiteOf } from '../../decisions/service/site.ts';
import { siblingsOf } from '../../decisions/sets.ts';
import type { BeatReport } from '../../model/beat.ts';
import type { Claim } from '../../model/claim.ts';
import { KEYS } from '../../model/keys.ts';
import type { Tenure } from '../../model/tenure.ts';
import type { Claims, MoveEvent, Trouble } from '../../ports/claims.ts';
import { announce } from './announce.ts';
import { UNREAD } from './claim-view.ts';
import type { ClaimsContext, ClaimsPorts } from './context.ts';
import { pin } from './pin.ts';
import { ServiceActor } from './service-actor.ts';

/** All claims are read this often, in case a hint was missed. */
const REPAIR_MS = 600_000;
/** A claim that cannot be read keeps the other services from moving for only this long after the first listing. */
const FIRST_READ_MS = 15_000;

/** The claims' engine of one member: one actor for each service that it knows. */
export function createClaims(ports: ClaimsPorts, { member }: { readonly member: string }): Claims {
  const { clock, timers, roster, copies } = ports;
  const me = { member, run: clock.bootId };
  const actors = new Map<string, ServiceActor>();
  const hearers = { events: [] as ((event: MoveEvent) => void)[], standings: [] as ((service: string) => void)[] };
  const cutWaiters = new Set<() => void>();
  /** Targets without an actor for which `standing` returned `unknown`. */
  const waiting = new Set<string>();
  let lifecycle: 'new' | 'running' | 'stopped' = 'new';
  let claims: readonly Claim[] = [];
  let listedAtMs: number | null = null;
  let firstReadEndsMs = Number.POSITIVE_INFINITY;
  let listing: Promise<boolean> | null = null;
  let reporting: (() => void) | null = null;
  let reported = '';

  const context: ClaimsContext = {
    ports,
    me,
    isStopped: () => lifecycle !== 'running',
    claims: () => claims,
    isReadingClaims: () => clock.monotonicMs() < firstReadEndsMs,
    siblingsOf: (claim) =>
      siblingsOf(claim, claims).map(({ service }) => {
        const actor = actorOf(service);
        return { evidence: () => actor.state.ownEvidence(), wake: () => actor.wake() };
      }),
    claimChanged() {
      claims = [...actors.values()].flatMap(({ state }) => known(state.view.claim) ?? []);
      roster.know(claims);
    },
    reportChanged() {
      reporting ??= timers.after(0, report);
    },
    standingChanged(service) {
      for (const listener of hearers.standings) listener(service);
    },
    tell(event) {
      for (const listener of hearers.events) listener(event);
    },
  };

  function actorOf(service: string, tenure: Tenure | null = null): ServiceActor {
    const actor = actors.get(service) ?? new ServiceActor(context, service, tenure);
    actors.set(service, actor);
    return actor;
  }

  /**
   * Updates what this member's beats report. Positions and jobs change all the time, so they wait for the next regular
   * beat. Any other change triggers a beat at once, unless a move is holding requests. It then waits until that move is
   * over, because the move needs no beat, and each beat would delay it.
   */
  function report(): void {
    reporting = null;
    const all = [...actors.values()].map((actor) => ({ actor, e: actor.state.evidence() }));
    const isHolding = all.some(({ e }) => isInCut(e));
    if (!isHolding) for (const resume of cutWaiters) resume();
    const sites = all.flatMap(({ e }) => servedSiteOf(e) ?? []);
    const next: BeatReport = {
      services: all.flatMap(({ e }) => hostedOf(e) ?? []),
      copies: all.flatMap(({ e }) => followedOf(e) ?? []),
      cuts: all.flatMap(({ actor }) => actor.cut ?? []),
      kept: copies.kept(),
      ...(sites.length > 0 && { sites }),
    };
    const services = next.services.map((one) => ({ ...one, sending: one.sending?.whole ?? null, jobs: null }));
    const gist = canonicalJson({ ...next, services });
    roster.report(next, !isHolding && gist !== reported);
    if (!isHolding) reported = gist;
  }

  async function readAll(): Promise<boolean> {
    const listed = await ports.bucket.list(KEYS.claims);
    if (listed.kind !== 'seen' || lifecycle !== 'running') return false;
    const reads = listed.value.map(({ key, version }) => {
      const { view } = actorOf(key.slice(KEYS.claims.length)).state;
      return view.version === version ? Promise.resolve(true) : view.read();
    });
    // A claim that cannot be read now has an actor, which keeps retrying.
    listedAtMs = clock.monotonicMs();
    firstReadEndsMs = Math.min(firstReadEndsMs, listedAtMs + FIRST_READ_MS);
    for (const service of waiting) context.standingChanged(service);
    waiting.clear();
    const areRead = (await Promise.all(reads)).every(Boolean);
    if (areRead && context.isReadingClaims()) {
      firstReadEndsMs = Number.NEGATIVE_INFINITY;
      for (const actor of actors.values()) actor.wake();
    }
    return areRead;
  }

  function refresh(): Promise<boolean> {
    listing ??= readAll().finally(() => {
      listing = null;
    });
    return listing;
  }

  /** Reads the claim when a beat or a router names a stamp that this daemon does not know. */
  function hint(service: string, stamp: number): void {
    const { view } = actorOf(service).state;
    if (stamp > (known(view.claim)?.stamp ?? 0)) view.read().catch(() => undefined);
  }

  function round(): void {
    if (lifecycle !== 'running') return;
    if (listedAtMs === null || clock.monotonicMs() - listedAtMs > REPAIR_MS) refresh().catch(() => undefined);
    for (const { beat } of roster.peers()) for (const { service, stamp } of beat?.services ?? []) hint(service, stamp);
    for (const actor of actors.values()) actor.wake();
  }

  async function forEngine<T>(target: string, work: (actor: ServiceActor) => Promise<T>): Promise<T> {
    const actor = actorOf(target);
    try {
      return await actor.inTurn(() => work(actor));
    } finally {
      actor.state.localChanged();
      actor.wake();
    }
  }

  return {
    home: {
      standing(target) {
        const actor = actors.get(target);
        if (actor !== undefined) return actor.standing();
        if (listedAtMs === null) waiting.add(target);
        const claim = listedAtMs === null ? UNREAD : ({ kind: 'absent' } as const);
        return standingOf({ me, standing: roster.standing(), claim, heardStamp: 0, tenure: null });
      },
      announce: (target, ...release) => forEngine(target, ({ state }) => announce(context, state, target, ...release)),
      pin: (target) => forEngine(target, ({ state }) => pin(context, state, target)),
      subscribe: (listener) => void hearers.standings.push(listener),
    },
    async start() {
      for (const { key, value } of await ports.store.list('journal', 'tenure', { limit: 10_000 })) {
        actorOf(key.id, value as Tenure);
      }
      lifecycle = 'running';
      roster.subscribe(round);
      copies.subscribe((service) => actors.get(service)?.wake());
      ports.sites?.subscribe((service) => actors.get(service)?.wake());
      ports.services.subscribe((service) => {
        actors.get(service)?.state.localChanged();
        actors.get(service)?.wake();
      });
      ports.traffic.subscribe(({ service, stamp }) => {
        if (lifecycle !== 'running') return;
        const actor = actorOf(service);
        actor.state.heardStamp = Math.max(actor.state.heardStamp, stamp);
        hint(service, stamp);
        actor.wake();
      });
      round();
    },
    stop() {
      lifecycle = 'stopped';
      reporting?.();
      for (const actor of actors.values()) actor.stop();
      return Promise.resolve();
    },
    all: () => claims,
    refresh,
    askForSite(service) {
      actors.get(service)?.state.askFor();
      actors.get(service)?.wake();
    },
    moving: () =>
      [...actors].flatMap(([service, actor]) => {
        const e = actor.state.evidence();
        const claim = known(e.claim);
        const state = hostedOf(e)?.state;
        const isNamed =
          claim !== null && claim.next !== null && (claim.next === member || claim.home?.member === member);
        return isNamed || state === 'arriving' || state === 'leaving' ? [service] : [];
      }),
    async afterCuts(withinMs) {
      if (![...actors.values()].some(({ state }) => isInCut(state.evidence()))) return;
      const { promise, resolve } = Promise.withResolvers<void>();
      const withdraw = timers.after(withinMs, resolve);
      cutWaiters.add(resolve);
      await promise;
      cutWaiters.delete(resolve);
      withdraw();
    },
    troubles: (): readonly Trouble[] => [
      ...[...actors].flatMap(([subject, { state, trouble }]) =>
        [...(trouble === undefined ? [] : [trouble]), ...troublesOf(state.evidence())].map((one) => ({
          subject,
          ...one,
        })),
      ),
      ...copies
        .kept()
        .map(({ service, path }) => ({ subject: service, code: 'data-kept', detail: `It lies in ${path}.` })),
    ],
    subscribe: (listener) => void hearers.events.push(listener),
  };
}

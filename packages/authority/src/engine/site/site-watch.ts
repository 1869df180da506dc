import type { StaticPlan } from '@idunn/config';
import { type Evidence, unknown } from '@idunn/kernel';
import { whyLinkDiffers } from '../../decisions/site/flips.ts';
import type { IncidentCode } from '../../model/incident-code.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import { MachineSilent } from '../../ports/machine-link.ts';
import { servedSite, type TargetRecord } from '../../records/target.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { StaticView } from '../api.ts';
import { type EngineCore, readOn } from '../core.ts';
import type { Causes } from '../incidents/incident-tracker.ts';
import { isoAt } from '../show.ts';
import { staticPlan } from './perform-site.ts';

/**
 * Poll intervals, because replacing a link raises no event. A faulty site is polled more often, so that its incident
 * closes quickly.
 */
const LOOK_MS = { healthy: 30_000, unhealthy: 3_000 };
/** Time allowed for the driver to restore the route after a boot, an upgrade or a crash of the file server. */
const ROUTE_GRACE_MS = 15_000;
const NO_DRIVER = unknown('this machine has no driver for static releases');

const observed = (read: Evidence<string>): StaticView['served'] =>
  read.kind === 'seen' ? { state: 'release', directory: read.value } : { state: read.kind, directory: null };

/**
 * Reads what a static release's link and route show now (I4). Returns `null` for a service, and for a site that is
 * down. `causes` lists the causes of incidents, and is `null` while the machine is silent.
 */
export async function observeSite(
  core: EngineCore,
  target: TargetRecord,
): Promise<{ readonly view: StaticView; readonly route: StaticPlan['route']; readonly causes: Causes | null } | null> {
  const flip = servedSite(target);
  if (flip === null) return null;
  const { directory, release, build, revision, carried } = flip;

  const plan = await staticPlan(core.library, flip.plan);
  const port = machineFor(core.ports, target.target).site;
  const read = await readOn(core, target.target, async () => ({
    link: await port?.link(plan),
    served: plan.route === null ? undefined : await port?.served(plan),
  })).catch((fault: unknown) => (fault instanceof MachineSilent ? null : Promise.reject(fault)));
  const unread = read === null ? unknown('its machine is silent') : NO_DRIVER;
  const link = read?.link ?? unread;
  const served = plan.route === null ? null : (read?.served ?? unread);

  const linkedId = link.kind === 'seen' && link.value.kind === 'release' ? link.value.id : null;
  const differs = whyLinkDiffers(flip, plan, link);
  const causes = new Map<IncidentCode, string>();
  if (flip.unfinished !== undefined) {
    causes.set('site-flip-unfinished', `${flip.transaction}: ${flip.unfinished.reason}`);
  } else if (differs !== null) {
    causes.set('site-link-unexpected', differs);
  } else if (served !== null && (served.kind !== 'seen' || served.value !== directory)) {
    const how = served.kind === 'seen' ? `answers from ${served.value}` : 'does not answer from a release';
    causes.set('site-route-disagrees', `The route ${how}${served.kind === 'unknown' ? `: ${served.because}` : ''}.`);
  }

  const view: StaticView = {
    directory,
    release,
    build,
    revision,
    carried,
    flippedAt: isoAt(flip.flippedAt),
    link: plan.site.currentLink,
    linked: { state: link.kind === 'seen' ? link.value.kind : link.kind, directory: linkedId },
    endpoint: plan.route === null ? null : `${plan.route.listen.host}:${plan.route.listen.port}`,
    served: served === null ? null : observed(served),
  };
  if (read === null) return { view, route: plan.route, causes: null };
  // A transaction that owns the target is moving the link, and reports its own waits.
  return { view, route: plan.route, causes: target.takenBy === null ? causes : new Map() };
}

/** Reports the incidents of static releases. It only reads: the driver, not continuity, keeps a site served. */
export class SiteWatch {
  readonly #core: EngineCore;
  readonly #timers = new Map<string, () => void>();
  /** By target, the time at which its route began to disagree, in monotonic milliseconds. */
  readonly #disagrees = new Map<string, number>();

  constructor(core: EngineCore) {
    this.#core = core;
  }

  lookAt(actor: TargetActor | undefined): void {
    if (actor === undefined || this.#core.stopped) return;
    if (actor.record?.value.flips === undefined && !this.#timers.has(actor.target)) return;
    void this.#read(actor).catch((fault: unknown) => {
      this.#core.fault(fault, actor.target);
      this.#lookIn(actor, LOOK_MS.healthy);
    });
  }

  stop(): void {
    for (const cancel of this.#timers.values()) cancel();
  }

  async #read(actor: TargetActor): Promise<void> {
    const { record } = actor;
    const site = record === null ? null : await observeSite(this.#core, record.value);
    if (this.#core.stopped) return;
    // A commit happened during the read, so the link was compared with an outdated record.
    if (actor.record?.generation !== record?.generation) return this.#lookIn(actor, LOOK_MS.unhealthy);
    // Silence neither opens nor closes an incident (I10).
    if (site?.causes !== null) this.#report(actor.target, site?.causes ?? new Map());
    this.#lookIn(actor, site === null ? null : site.causes?.size === 0 ? LOOK_MS.healthy : LOOK_MS.unhealthy);
  }

  #report(target: string, causes: Causes): void {
    const { incidents, ports } = this.#core;
    const [code, nowMs] = ['site-route-disagrees', ports.clock.monotonicMs()] as const;
    const sinceMs = this.#disagrees.get(target) ?? nowMs;
    if (causes.has(code)) this.#disagrees.set(target, sinceMs);
    else this.#disagrees.delete(target);
    if (causes.has(code) && nowMs < sinceMs + ROUTE_GRACE_MS)
      incidents.report(target, new Map(), 'site', new Set([code]));
    else incidents.report(target, causes, 'site');
  }

  #lookIn(actor: TargetActor, delayMs: number | null): void {
    this.#timers.get(actor.target)?.();
    this.#timers.delete(actor.target);
    if (delayMs === null || this.#core.stopped) return;
    this.#timers.set(
      actor.target,
      this.#core.ports.timers.after(delayMs, () => this.lookAt(actor)),
    );
  }
}

import { type Digest, moment, type Outcome, ok, refusal, refused, risingId } from '@idunn/kernel';
import { shortBuild, whyNotPermitted } from '../../decisions/checks/permit.ts';
import { changeBuildStatus } from '../../decisions/revocation/change.ts';
import { retainedBy, servedBy } from '../../decisions/revocation/uses.ts';
import { targetOf } from '../../model/replica-name.ts';
import type { BarredBuilds, ReleaseRecord } from '../../records/release.ts';
import { WHOLE_FLEET } from '../../stops/record.ts';
import { INTAKE_ATTEMPTS } from '../intake/intake.ts';
import { conditionsOf, whyChanged } from '../intake/preconditions.ts';
import type { Versioned } from '../journal.ts';
import { ForcedStops } from './forced-stops.ts';
import { withLeftoverPods } from './leftover-pods.ts';
import { ReleaseRegistry } from './release-registry.ts';
import { holdingsOf, releaseView } from './release-views.ts';
import type { ReleaseCommand, ReleasesApi, ReleaseView } from './releases-api.ts';
import { type RevocationContext, replace } from './replace.ts';

/** Delay before retrying a replacement step after a fault. */
const PAUSE_MS = 500;

/**
 * Handles the commands that admit, retire and revoke builds, and completes their work. While no build is retired or
 * revoked, a turn costs nothing.
 */
export class ReleaseCommands implements ReleasesApi {
  readonly registry: ReleaseRegistry;
  readonly forcedStops: ForcedStops;
  readonly #at: RevocationContext;
  readonly #started = Promise.withResolvers<void>();
  #isEnding = false;
  /** Changes run one after the other. */
  #work: Promise<unknown> = this.#started.promise;
  /**
   * For each build not yet confirmed gone: the targets whose next turn may change that, and the promise that callers
   * wait on.
   */
  readonly #watched = new Map<Digest, { readonly targets: Set<string>; readonly next: PromiseWithResolvers<void> }>();

  constructor(context: Omit<RevocationContext, 'registry'>) {
    this.registry = new ReleaseRegistry(context.core, (build) => this.#changed(build));
    this.#at = { ...context, registry: this.registry };
    this.forcedStops = new ForcedStops(context.core, this.registry);
  }

  get barred(): BarredBuilds | undefined {
    return this.registry.barred;
  }

  /**
   * Called once the actors have loaded their records. Creates the missing records of builds that an older Idunn
   * deployed.
   */
  start(): void {
    const { core, actors } = this.#at;
    const targets = [...actors.values()].flatMap(({ record }) => record?.value ?? []);
    const used = targets.flatMap((target) => [...servedBy(target), ...retainedBy(target)]);
    this.#inTurn(() => this.registry.add(used)).catch((fault: unknown) => core.fault(fault, WHOLE_FLEET));
    this.#started.resolve();
    for (const { build, replacing } of Object.values(this.barred ?? {})) if (replacing) this.#look(build);
  }

  endWaits(): void {
    this.#isEnding = true;
    for (const { next } of this.#watched.values()) next.resolve();
  }

  turned(target: string): void {
    for (const [build, { targets }] of this.#watched) if (targets.has(targetOf(target))) this.#look(build);
  }

  permit(build: Digest): ReturnType<ReleasesApi['permit']> {
    const why = whyNotPermitted(this, build, 'restart');
    return why === null ? ok(this.registry.required(build)) : refused(why);
  }

  takeOff(...[target, stopRequest]: Parameters<ReleasesApi['takeOff']>): void {
    this.forcedStops.request(target, stopRequest);
    for (const actor of this.#at.actors.values()) if (targetOf(actor.target) === target) actor.wake();
  }

  async list(): Promise<readonly ReleaseView[]> {
    await this.#work;
    const holdings = holdingsOf(this.#at.actors);
    const views = [...new Set([...holdings.keys(), ...(Object.keys(this.barred ?? {}) as Digest[])])]
      .flatMap((build) => this.registry.get(build) ?? [])
      .sort((a, b) => b.generation - a.generation)
      .map((stored) =>
        releaseView({ ...this.#at, barred: this.barred }, stored, holdings.get(stored.value.build) ?? []),
      );
    return Promise.all(views.map((view) => withLeftoverPods(this.#at.core, view)));
  }

  async show(buildPrefix: string, withinMs = 0): Promise<Outcome<ReleaseView>> {
    const view = await this.#show(buildPrefix, withinMs);
    const shown = view.ok ? ok(await withLeftoverPods(this.#at.core, view.value)) : view;
    const { trust } = this.#at.core;
    return shown.ok && trust !== undefined ? ok({ ...shown.value, uses: await trust.judged(shown.value.uses) }) : shown;
  }

  async #show(buildPrefix: string, withinMs: number): Promise<Outcome<ReleaseView>> {
    await this.#work;
    const stored = this.#find(buildPrefix);
    if (!stored.ok || withinMs === 0) return stored.ok ? ok(this.#view(stored.value)) : stored;
    const { core } = this.#at;
    const over = Promise.withResolvers<'over'>();
    const cancel = core.ports.timers.after(withinMs, () => over.resolve('over'));
    for (let isOver = false; ;) {
      const view = this.#view(this.registry.get(stored.value.value.build) ?? stored.value);
      if (isOver || this.#isEnding || isSettled(view)) {
        cancel();
        return ok(view);
      }
      isOver = (await Promise.race([this.#watch(view), over.promise])) === 'over';
    }
  }

  change(command: ReleaseCommand): ReturnType<ReleasesApi['change']> {
    return this.#inTurn(async () => {
      for (let attempt = 0; attempt < INTAKE_ATTEMPTS; attempt += 1) {
        const answer = await this.#tryChange(command);
        if (answer !== null) return answer;
      }
      return refused(refusal('intake-uncertain', `The command met ${INTAKE_ATTEMPTS} conflicts.`));
    });
  }

  async records(also: readonly Digest[]): Promise<readonly ReleaseRecord[]> {
    await this.#work;
    const builds = new Set([...also, ...(Object.keys(this.barred ?? {}) as Digest[])]);
    return [...builds].flatMap((build) => this.registry.get(build)?.value ?? []);
  }

  adopt(...[record, replaces]: Parameters<ReleasesApi['adopt']>): Promise<boolean> {
    return this.#inTurn(async () => {
      const stored = this.registry.get(record.build);
      const view = stored && this.#view(stored);
      // Only an admission interrupts a running `--replace`, which will revoke the build anyway, and without an outage.
      if (!replaces(stored?.value ?? null) || (view?.replacing && record.state !== 'admitted')) return false;
      if (view?.state === 'revoked' && record.state !== 'revoked')
        await this.#at.core.ports.revocations?.forget(record.build);
      return this.registry.write(record, { targets: view?.uses.map(({ target }) => target) ?? [] });
    });
  }

  /** Makes one attempt at the change. Returns `null` after a conflict, so that the caller tries again. */
  async #tryChange(command: ReleaseCommand): Promise<Awaited<ReturnType<ReleasesApi['change']>> | null> {
    const { journal, ports, reader, trust } = this.#at.core;
    const stored = this.#find(command.build);
    if (!stored.ok) return stored;
    const { build } = stored.value.value;
    const stale = command.expect ? await whyChanged(journal, command.expect, 'release', build) : null;
    const untrusted = command.verb === 'admit' ? await trust?.whyNoneTrusts(this.#view(stored.value).uses) : null;
    // There is no `await` from here to the revocation's commit, so no handover can start unnoticed in between.
    const view = this.#view(stored.value);
    const why = command.whyForbidden?.(view) ?? stale ?? whyUnchangeable(command, view, reader.options.observerTarget);
    if (why !== null) return refused(why);
    if (untrusted) return refused(untrusted);

    const fresh = { uses: view.uses, now: moment(ports.clock), operation: risingId(ports.ids, ports.clock, 'op') };
    const next = changeBuildStatus(stored.value.value, command, fresh);
    if (!next.ok) return next;
    if (next.value === stored.value.value) {
      await this.registry.copy(build);
      return ok({ ...view, changed: false });
    }

    // Delete the revocation's copy first. If it outlived the commit, it would revoke the build again at the next start.
    if (view.state === 'revoked' && next.value.state !== 'revoked') await ports.revocations?.forget(build);
    const options = {
      targets: view.uses.map(({ target }) => target),
      conditions: conditionsOf(command, 'release', build),
    };
    if (!(await this.registry.write(next.value, options))) return null;
    return ok({ ...this.#view(this.registry.get(build) ?? stored.value), changed: true });
  }

  #find(buildPrefix: string): Outcome<Versioned<ReleaseRecord>> {
    const prefix = `sha256:${buildPrefix.replace(/^sha256:/, '')}`;
    const builds = this.registry.builds().filter((build) => build.startsWith(prefix));
    const stored = builds.length === 1 && builds[0] !== undefined ? this.registry.get(builds[0]) : null;
    if (stored !== null) return ok(stored);
    const reason = builds.length === 0 ? `No build begins with ${buildPrefix}.` : `${buildPrefix} fits several builds.`;
    return refused(refusal('release-unknown', reason));
  }

  #view(stored: Versioned<ReleaseRecord>): ReleaseView {
    const { build } = stored.value;
    return releaseView(
      { ...this.#at, barred: this.barred },
      stored,
      holdingsOf(this.#at.actors, build).get(build) ?? [],
    );
  }

  /**
   * Wakes the actors that use the build. Every actor with a running transaction is woken too, because barring a build
   * also bars its source for deployments that have no build yet.
   */
  #changed(build: Digest): void {
    const holders = new Set((holdingsOf(this.#at.actors, build).get(build) ?? []).map(({ actor }) => actor));
    for (const actor of this.#at.actors.values()) if (holders.has(actor) || actor.runs.size > 0) actor.wake();
    this.#look(build);
  }

  #watch({ build, uses }: ReleaseView): Promise<void> {
    const watch = this.#watched.get(build) ?? { targets: new Set<string>(), next: Promise.withResolvers<void>() };
    for (const { target } of uses) watch.targets.add(target);
    this.#watched.set(build, watch);
    return watch.next.promise;
  }

  /** Called after an event that concerns the build. Wakes waiters and advances a replacement. */
  #look(build: Digest): void {
    const { core } = this.#at;
    this.#watched.get(build)?.next.resolve();
    this.#watched.delete(build);
    if (this.barred?.[build]?.replacing === undefined) return;
    this.#inTurn(async () => {
      const stored = this.registry.get(build);
      const view = stored === null || core.stopped ? null : this.#view(stored);
      if (stored === null || view?.replacing !== true) return;
      void this.#watch(view);
      await replace(this.#at, stored.value, view);
    }).catch((fault: unknown) => {
      core.fault(fault, WHOLE_FLEET);
      core.ports.timers.after(PAUSE_MS, () => this.#look(build));
    });
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#work.then(work);
    this.#work = done.catch(() => undefined);
    return done;
  }
}

/** True if nothing is left to wait for except silent machines. */
const isSettled = ({ unseen, replacing }: ReleaseView): boolean =>
  unseen.length === 0 ? !replacing : unseen.every(({ silent }) => silent === true);

function whyUnchangeable(command: ReleaseCommand, view: ReleaseView, observer: string | null) {
  if (view.sealedFor === observer) {
    const remedy = 'idunn upgrade replaces the observer.';
    return refusal('release-in-use', 'This is a build of the observer, which is a part of Idunn.', { remedy });
  }
  if (command.verb !== 'admit' || view.state === 'admitted' || command.generation === view.generation) return null;
  const reason = `The generation of the build is ${view.generation}, not ${command.generation}. Nothing was done.`;
  return refusal('state-changed', reason, { remedy: `Read idunn release show ${shortBuild(view.build)} again.` });
}

// Restarts the containers of a live project that exit unexpectedly.
import type { ComposeContext } from '../context.ts';
import type { ProjectPlacement } from '../names.ts';
import type { ProjectContainer } from '../run/engine-api.ts';
import type { ContainerFeed } from '../run/feed.ts';
import { backOffMs } from '../run/judge.ts';
import type { ServiceOutline } from '../run/outline.ts';
import { DEFAULT_GRACE_MS } from '../run/services.ts';
import { restartContainer } from '../run/starting.ts';
import { stopContainer } from '../run/stop.ts';
import { readLedger, updateLedger, withOneOffs } from '../run/stored.ts';
import { type ContainerEnding, type ExitVerdict, endingOf, verdictOn } from './exits.ts';
import type { RunningProject } from './notes.ts';

const RESTART_MS = { first: 250, longest: 60_000 } as const;
/** As in Docker, a run of this length resets the back-off. */
const LONG_RUN_MS = 10_000;
/**
 * The longest run that counts as a one-off container's. A container that exits with 0 after a longer run is taken for a
 * worker, which the project's next restart must start again.
 */
const ONE_OFF_MS = 15 * 60_000;
/** How often the containers are polled. Docker's events report every change, so this is only a safeguard. */
const LOOK_AGAIN_MS = 30_000;

interface Exited {
  /** The start time of the run that has ended. */
  readonly startedAtMs: number;
  readonly verdict: ExitVerdict;
  /** The restarts since its last long run. */
  restarts: number;
  dueMs: number;
}

export class Restarts {
  readonly #context: ComposeContext;
  readonly #placement: ProjectPlacement;
  readonly #running: RunningProject;
  readonly #feed: ContainerFeed;
  readonly #exited = new Map<string, Exited>();

  constructor(context: ComposeContext, placement: ProjectPlacement, running: RunningProject, feed: ContainerFeed) {
    this.#context = context;
    this.#placement = placement;
    this.#running = running;
    this.#feed = feed;
  }

  /**
   * Judges each new exit. Returns the container that has ended the activation, or `null` while the activation lives.
   */
  async judge(found: readonly ProjectContainer[]): Promise<ContainerEnding | null> {
    for (const [container, service] of this.#own(found)) {
      const earlier = this.#exited.get(container.id);
      if (container.isRunning || earlier?.startedAtMs === container.startedAtMs) continue;
      this.#exited.set(container.id, await this.#exitOf(container, service, earlier));
    }
    return endingOf(this.#running, found, new Map([...this.#exited].map(([id, { verdict }]) => [id, verdict])));
  }

  /** Restarts the containers whose back-off has passed. Returns the time until the next check. */
  async tend(found: readonly ProjectContainer[]): Promise<number> {
    const { clock } = this.#context;
    let againMs = LOOK_AGAIN_MS;
    for (const [container, service] of this.#own(found)) {
      const exited = this.#exited.get(container.id);
      const owners = found.filter((one) => service.joins.includes(one.service));
      // A restarted container has new namespaces. Stop each container that joined the old ones, so that it restarts
      // too.
      if (container.isRunning && owners.some((one) => one.isRunning && one.startedAtMs > container.startedAtMs)) {
        await stopContainer(this.#context, container, DEFAULT_GRACE_MS);
      }
      if (container.isRunning || exited?.verdict !== 'restart' || owners.some((one) => !one.isRunning)) continue;
      if (exited.dueMs <= clock.monotonicMs()) await this.#restart(container, service, exited);
      againMs = Math.min(againMs, exited.dueMs - clock.monotonicMs());
    }
    await this.#noteFailing(found);
    return againMs;
  }

  #own(found: readonly ProjectContainer[]): readonly (readonly [ProjectContainer, ServiceOutline])[] {
    return found.flatMap((container) => {
      const service = this.#running.services.find(({ name }) => name === container.service);
      const isOwn = this.#running.containers.some(({ id }) => id === container.id);
      return isOwn && service !== undefined ? [[container, service] as const] : [];
    });
  }

  async #exitOf(container: ProjectContainer, service: ServiceOutline, earlier: Exited | undefined): Promise<Exited> {
    const { id, startedAtMs } = container;
    const { name, program, isOneOff, isWebsite } = service;
    const ranMs = container.finishedAtMs - startedAtMs;
    const restarts = ranMs >= LONG_RUN_MS ? 0 : (earlier?.restarts ?? 0);
    const ledger = await readLedger(this.#placement).catch(() => null);
    const hasCompletedBefore = ledger?.oneOffs.some((one) => one.program === program) === true;
    const endedByItself = this.#feed.endedByItself(id);
    const verdict = verdictOn(service, { ...container, endedByItself, hasCompletedBefore, restarts });
    if (verdict === 'completed' && !isOneOff && !isWebsite && ranMs < ONE_OFF_MS) {
      await this.#update((known) => withOneOffs(known, [{ service: name, program }]));
    }
    const dueMs = this.#context.clock.monotonicMs() + backOffMs(restarts, RESTART_MS.first, RESTART_MS.longest);
    return { startedAtMs, verdict, restarts, dueMs };
  }

  async #restart({ id }: ProjectContainer, service: ServiceOutline, exited: Exited): Promise<void> {
    exited.restarts++;
    const started = await restartContainer(this.#context, this.#placement, service, id);
    exited.dueMs = this.#context.clock.monotonicMs() + backOffMs(exited.restarts, RESTART_MS.first, RESTART_MS.longest);
    if (started.ok) return;
    this.#context.warn(`${service.name} was not restarted: ${started.refusal.reason}`, this.#placement.target);
  }

  /** Records which services fail now, so that the next deployment is not blamed for them. */
  #noteFailing(found: readonly ProjectContainer[]): Promise<void> {
    const isFailing = (container: ProjectContainer, wasFailing: boolean): boolean => {
      const { id, isRunning, health, exitCode, startedAtMs } = container;
      if (!isRunning) return exitCode !== 0;
      if (health?.status === 'unhealthy') return true;
      const hasJustCrashed = this.#exited.has(id) && this.#context.clock.wallMs() - startedAtMs < LONG_RUN_MS;
      return wasFailing && (health === null ? hasJustCrashed : health.status !== 'healthy');
    };
    return this.#update((ledger) => {
      const failing = this.#own(found).filter(([one]) =>
        isFailing(one, ledger.failing?.includes(one.service) === true),
      );
      return { ...ledger, failing: [...new Set(failing.map(([{ service }]) => service))].toSorted() };
    });
  }

  /**
   * Updates the ledger and ignores a failure, so that a full disk cannot keep a container down. The ledger only informs
   * later starts.
   */
  async #update(change: Parameters<typeof updateLedger>[1]): Promise<void> {
    await updateLedger(this.#placement, change).catch(() => null);
  }
}

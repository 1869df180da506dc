// Tracks each container while its project starts: checks its health, and decides whether to restart it after an exit.

import { constants } from 'node:os';
import { type Outcome, ok } from '@idunn/kernel';
import { send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import type { ProjectPlacement } from '../names.ts';
import { type ProjectContainer, passesHealthCheck } from './engine-api.ts';
import { afterExit, awaitedOf, backOffMs, type ServiceProgress, START_LIMITS, type StartupExit } from './judge.ts';
import { listensOutward } from './listeners.ts';
import { checkMounts } from './mounts.ts';
import type { ServiceOutline } from './outline.ts';

const RESTART_MS = { first: 100, longest: 2_000 } as const;
/** The bounds of the pause between Idunn's own runs of a health check. It is a quarter of the container's age. */
const CHECK_MS = { shortest: 200, longest: 3_000 } as const;

export interface ContainerFinding {
  readonly standing: ServiceProgress;
  /** What is awaited or what went wrong, as the end of a sentence about the service; `null` if all is well. */
  readonly text: string | null;
}

export type ServiceFinding = ContainerFinding & { readonly container?: ProjectContainer | undefined };

export interface ServiceStartContext extends Pick<StartupExit, 'others' | 'wasSteadyOnCopy'> {
  readonly isRequired: boolean;
  readonly hasCompletedBefore: boolean;
}

export function describeExit({ exitCode, wasOutOfMemory }: ProjectContainer): string {
  if (wasOutOfMemory) return 'was killed for lack of memory';
  const signal = Object.entries(constants.signals).find(([, number]) => number === exitCode - 128)?.[0];
  return `exited with code ${exitCode}${signal === undefined ? '' : ` (${signal})`}`;
}

/** Restarts an exited container. Checks its mounts first, because Docker resolves their paths again. */
export async function restartContainer(
  context: ComposeContext,
  placement: ProjectPlacement,
  service: Pick<ServiceOutline, 'mounts'>,
  id: string,
): Promise<Outcome<unknown>> {
  const safe = await checkMounts(placement, service.mounts);
  return safe.ok ? send(context.engine, { method: 'POST', path: `/containers/${id}/start`, allow: [304] }) : safe;
}

/** One container during a start. */
export class StartingContainer {
  readonly #context: ComposeContext;
  readonly #placement: ProjectPlacement;
  readonly #service: ServiceOutline;
  readonly #signal: AbortSignal;
  readonly #firstSeenMs: number;
  #restarts = 0;
  readonly #crashesAtMs: number[] = [];
  /** The start time of the run that the fields below describe. */
  #runAtMs = Number.NaN;
  #exit: { readonly verdict: ReturnType<typeof afterExit>; readonly restartAtMs: number } | null = null;
  #check: { state: 'idle' | 'running' | 'passed'; dueMs: number; hasFailed: boolean } = idleCheck();
  #listens = false;

  constructor(context: ComposeContext, placement: ProjectPlacement, service: ServiceOutline, signal: AbortSignal) {
    this.#context = context;
    this.#placement = placement;
    this.#service = service;
    this.#signal = signal;
    this.#firstSeenMs = context.clock.monotonicMs();
  }

  /** Whether the container has crashed in this start, and has not been seen to work since. */
  get isCrashing(): boolean {
    if (this.#exit !== null) return this.#exit.verdict !== 'completed';
    return this.#restarts > 0 && !this.#listens && this.#check.state !== 'passed';
  }

  /** Whether the container has not crashed in this start, except while something that it may need was coming up. */
  get isSteady(): boolean {
    return this.#crashesAtMs.length === 0;
  }

  get listens(): boolean {
    return this.#listens;
  }

  /** Whether the container is still starting, so that others may be failing only because they need it. */
  isComingUp(container: ProjectContainer): boolean {
    const { isServer, isOneOff, policy } = this.#service;
    const sinceMs = this.#context.clock.monotonicMs() - this.#firstSeenMs;
    if (sinceMs >= START_LIMITS.comingUpMs) return false;
    if (!container.isRunning) return this.#exit?.verdict === 'restart';
    if (container.health !== null) return !this.isHealthy(container) && container.health.status === 'starting';
    // A container without a policy or a port may be a migration that nothing waits for.
    const mayComplete = policy.when !== 'always' && sinceMs < START_LIMITS.courtesyMs;
    return isOneOff || (!this.#listens && (isServer || mayComplete));
  }

  isHealthy({ health, isRunning }: ProjectContainer): boolean {
    return isRunning && (health === null || health.status === 'healthy' || this.#check.state === 'passed');
  }

  async look(container: ProjectContainer, startContext: ServiceStartContext): Promise<Outcome<ContainerFinding>> {
    if (container.startedAtMs !== this.#runAtMs) {
      [this.#runAtMs, this.#exit, this.#check, this.#listens] = [container.startedAtMs, null, idleCheck(), false];
    }
    return container.isRunning
      ? ok(await this.#running(container, startContext))
      : this.#exited(container, startContext);
  }

  async #running(container: ProjectContainer, startContext: ServiceStartContext): Promise<ContainerFinding> {
    const { health, pid } = container;
    this.#listens ||= await listensOutward(pid);
    const isHealthy = this.isHealthy(container);
    if (!isHealthy) this.#checkHealth(container);
    // Docker's `unhealthy` may be a whole interval old, so Idunn's own run of the check must have failed too.
    if (!isHealthy && health?.status === 'unhealthy' && this.#check.hasFailed) {
      return { standing: 'failed', text: `fails its health check${health.output && `: ${health.output.trim()}`}` };
    }
    const text = awaitedOf(this.#service, {
      ...startContext,
      ageMs: this.#ageMs(container),
      health: health === null ? 'none' : isHealthy ? 'passed' : 'pending',
      listens: this.#listens,
      hasCrashed: this.#restarts > 0,
      isCopy: this.#placement.isCopy,
    });
    return { standing: isHealthy ? 'healthy' : 'started', text };
  }

  #checkHealth(container: ProjectContainer): void {
    const [{ clock }, check] = [this.#context, this.#check];
    // Wait until a server listens: `pg_isready` also passes for an init script's temporary server, which has no port.
    const isTooEarly = this.#service.isServer && !this.#listens && container.health?.status === 'starting';
    if (isTooEarly || check.state !== 'idle' || clock.monotonicMs() < check.dueMs) return;
    check.state = 'running';
    const signal = AbortSignal.any([this.#signal, AbortSignal.timeout(START_LIMITS.courtesyMs)]);
    void passesHealthCheck(this.#context, container, signal).then((passes) => {
      const pauseMs = Math.min(CHECK_MS.longest, Math.max(CHECK_MS.shortest, this.#ageMs(container) / 4));
      return Object.assign(check, {
        state: passes ? 'passed' : 'idle',
        dueMs: clock.monotonicMs() + pauseMs,
        hasFailed: !passes,
      });
    });
  }

  async #exited(
    container: ProjectContainer,
    { others, wasSteadyOnCopy }: ServiceStartContext,
  ): Promise<Outcome<ContainerFinding>> {
    const nowMs = this.#context.clock.monotonicMs();
    if (this.#exit === null) {
      // An exit does not count as a crash while a container that this one may need is still starting.
      if (others !== 'coming') this.#crashesAtMs.push(nowMs);
      const [restarts, crashes] = [this.#restarts, this.#crashesAtMs.length];
      const crashingMs = nowMs - (this.#crashesAtMs[0] ?? nowMs);
      const verdict = afterExit(this.#service, {
        exitCode: container.exitCode,
        restarts,
        crashes,
        crashingMs,
        others,
        wasSteadyOnCopy,
      });
      this.#exit = { verdict, restartAtMs: nowMs + backOffMs(restarts, RESTART_MS.first, RESTART_MS.longest) };
    }

    const { verdict, restartAtMs } = this.#exit;
    if (verdict === 'completed') return ok({ standing: 'completed', text: null });
    const text = `${describeExit(container)}${this.#restarts > 0 ? `, after ${this.#restarts + 1} starts` : ''}`;
    if (verdict === 'failed') return ok({ standing: 'failed', text });
    if (nowMs >= restartAtMs) {
      this.#restarts++;
      this.#exit = { verdict, restartAtMs: nowMs + RESTART_MS.longest };
      const started = await restartContainer(this.#context, this.#placement, this.#service, container.id);
      // Tolerate the failure if the service joins the namespace of another container, which may be down right now.
      if (!started.ok && this.#service.joins.length === 0) return started;
    }
    return ok({ standing: 'started', text });
  }

  #ageMs({ startedAtMs }: ProjectContainer): number {
    return this.#context.clock.wallMs() - startedAtMs;
  }
}

const idleCheck = () => ({ state: 'idle' as const, dueMs: 0, hasFailed: false });

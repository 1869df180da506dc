// Decides, while a project starts, what to start next, what to wait for, and whether a crash is a failure. Pure.
import type { ServiceOutline } from './outline.ts';
import { closureOf, policyRestarts } from './services.ts';

export const START_LIMITS = {
  /** A container that has run this long has not crashed at its start. */
  settledMs: 3_000,
  /** How long a start waits for an optional health check or port. After that, the start goes on without it. */
  courtesyMs: 20_000,
  /**
   * For this long after its start, a container that is not up yet excuses the crashes of others: they may need it, so
   * their crashes are not counted.
   */
  comingUpMs: 90_000,
  /** A container counts as failed after this many unexcused crashes. */
  crashes: 3,
  /**
   * If the container may need other new containers, its crashes must also span this time before it counts as failed.
   */
  crashingMs: 10_000,
  /**
   * Replaces `crashingMs` for a container that did not crash in the rehearsal. It is shorter, because visitors wait.
   */
  steadyCrashingMs: 2_000,
  /** Replaces `courtesyMs` for a further website while its old container serves, because then no visitor waits. */
  besideOldMs: 5 * 60_000,
  /** How long the website may listen only on its loopback. A start script may run a temporary server there. */
  loopbackMs: 20_000,
} as const;

/** Doubles from `firstMs` to `longestMs`. The first restart is at once. */
export const backOffMs = (restarts: number, firstMs: number, longestMs: number): number =>
  restarts === 0 ? 0 : Math.min(longestMs, firstMs * 2 ** (restarts - 1));

export interface StartupExit {
  readonly exitCode: number;
  /** How often this start has restarted the container. */
  readonly restarts: number;
  /** The container's unexcused crashes, including this one. `crashingMs` is the time since the first of them. */
  readonly crashes: number;
  readonly crashingMs: number;
  /** The state of the newly started containers that this one may need. `coming` means that one is not up yet. */
  readonly others: 'none' | 'up' | 'coming';
  /** Whether the container came up without an unexcused crash in this release's rehearsal. */
  readonly wasSteadyOnCopy: boolean;
}

export function afterExit(service: ServiceOutline, facts: StartupExit): 'completed' | 'restart' | 'failed' {
  const { policy, isOneOff, isWebsite } = service;
  const { exitCode, restarts, crashes, crashingMs, others, wasSteadyOnCopy } = facts;
  if (exitCode === 0 && !isWebsite) return 'completed';
  if (policyRestarts(policy, exitCode, restarts)) {
    const patienceMs = wasSteadyOnCopy ? START_LIMITS.steadyCrashingMs : START_LIMITS.crashingMs;
    const isHopeless = crashes >= START_LIMITS.crashes && (others === 'none' || crashingMs >= patienceMs);
    return isHopeless ? 'failed' : 'restart';
  }
  // Give a container without a restart policy another chance. Under plain Compose it usually finds its database
  // running, but after a reboot or on a copy it may start too early.
  const mayHaveBeenEarly = policy.when === 'unset' && !isOneOff && exitCode !== 0 && others !== 'none';
  return mayHaveBeenEarly && crashes <= 1 ? 'restart' : 'failed';
}

/** Guesses whether a service needs another. It must guess, because many files rely on restarts, not `depends_on`. */
export function needOf(
  services: readonly ServiceOutline[],
  service: ServiceOutline,
  other: string,
): 'likely' | 'possible' | 'no' {
  const named = (name: string) => services.find((one) => one.name === name);
  const needs = (name: string) => closureOf([name], (one) => Object.keys(named(one)?.conditions ?? {}));
  if (needs(other).has(service.name)) return 'no';
  if (needs(service.name).has(other)) return 'likely';
  if (Object.keys(service.conditions).length > 0) return 'no';
  return named(other)?.isServer === true && !service.isServer ? 'likely' : 'possible';
}

export interface RunFacts {
  readonly ageMs: number;
  readonly health: 'none' | 'pending' | 'passed';
  readonly listens: boolean;
  readonly hasCrashed: boolean;
  /** Whether a failure of this container fails the whole start. */
  readonly isRequired: boolean;
  readonly isCopy: boolean;
  /** An earlier container of this service has completed. */
  readonly hasCompletedBefore: boolean;
}

/** What the start still waits for in a running container, or `null` if the wait is over. */
export function awaitedOf(service: ServiceOutline, facts: RunFacts): string | null {
  const { ageMs, health, listens, hasCrashed, isRequired, isCopy, hasCompletedBefore } = facts;
  const isYoung = ageMs < START_LIMITS.courtesyMs;
  if (service.isOneOff || (isCopy && hasCompletedBefore && isYoung)) return 'has not completed';
  if (health === 'pending' && (isRequired || isYoung)) return 'has not passed its health check';
  if (health === 'passed' || service.isWebsite) return null;
  if (service.isServer && !listens && isYoung) return 'does not listen yet';
  // A worker has no port, so only staying alive shows that it works. Wait for that on a copy, or after a crash.
  const isOnProbation = isRequired && !listens && (isCopy || hasCrashed);
  return isOnProbation && ageMs < START_LIMITS.settledMs ? 'has only just started' : null;
}

/** `started`: its containers run, or will be restarted. `failed`: it has failed, and the start goes on without it. */
export type ServiceProgress = 'unstarted' | 'started' | 'healthy' | 'completed' | 'failed';

function meets(progress: ServiceProgress, condition: string): boolean {
  if (progress === 'completed' || progress === 'failed') return true;
  if (condition === 'service_completed_successfully') return false;
  return condition === 'service_healthy' ? progress === 'healthy' : progress !== 'unstarted';
}

/** The services that one call of Compose can start now. Compose itself orders their `service_started` dependencies. */
export function nextWave(
  services: readonly ServiceOutline[],
  progressOf: (name: string) => ServiceProgress,
): readonly string[] {
  const wave = new Set<string>();
  const isReady = ({ name, conditions }: ServiceOutline): boolean =>
    progressOf(name) === 'unstarted' &&
    !wave.has(name) &&
    Object.entries(conditions).every(([other, wanted]) =>
      meets(wave.has(other) ? 'started' : progressOf(other), wanted),
    );
  for (let next = services.find(isReady); next !== undefined; next = services.find(isReady)) wave.add(next.name);
  return [...wave];
}

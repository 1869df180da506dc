// Reads from a Compose model how its services run: replicas, restart policies and dependencies. Pure.
import type { ComposeModel, ModelService } from '../model.ts';

/** The labels that only this part reads. */
export const RUN_LABEL = {
  /** Changes with everything that a container, a network or a volume is made from. */
  digest: 'idunn.compose.digest',
  /** The services that a container needs, so that it can be stopped before them without the model. */
  needs: 'idunn.compose.needs',
  /** The paths of a container's configs and secrets, one per line. Compose copies some in, but they are not data. */
  given: 'idunn.compose.given',
  /**
   * Marks a container that started beside the one it replaces. Compose gives it the next number, as if it were a
   * replica.
   */
  successor: 'idunn.compose.successor',
  /** Says which of its service's anonymous volumes a container has, if the service is scaled. */
  slot: 'idunn.compose.slot',
} as const;

/** How long Docker waits for a container to stop if its service has no `stop_grace_period`. */
export const DEFAULT_GRACE_MS = 10_000;

export interface RestartPolicy {
  /** When the container is restarted. `unset` means that the compose file names no policy. */
  readonly when: 'unset' | 'no' | 'on-failure' | 'always';
  /** The most restarts after a failure, or `null` for no limit. */
  readonly attempts: number | null;
}

interface Deploy {
  readonly replicas?: number;
  readonly resources?: { readonly reservations?: { readonly devices?: readonly object[] } };
  readonly restart_policy?: { readonly condition?: string; readonly max_attempts?: number };
}

export const deployOf = (service: ModelService): Deploy => service['deploy'] ?? {};

export const countOf = (service: ModelService): number => Number(service['scale'] ?? deployOf(service).replicas ?? 1);

/** Reads a service's restart policy. As in Compose, `deploy.restart_policy` overrides `restart`. */
export function policyOf(service: ModelService): RestartPolicy {
  const deployPolicy = deployOf(service).restart_policy;
  const [word, count] = deployPolicy
    ? [deployPolicy.condition ?? 'any', deployPolicy.max_attempts]
    : wordsOf(service.restart);
  if (word === undefined) return { when: 'unset', attempts: null };
  if (word === 'no' || word === 'none') return { when: 'no', attempts: null };
  return word === 'on-failure'
    ? { when: word, attempts: Number(count) > 0 ? Number(count) : null }
    : { when: 'always', attempts: null };
}

const wordsOf = (restart: string | undefined): readonly string[] => (restart ? restart.split(':') : []);

/** Whether Docker would start a container again that has exited by itself, after so many restarts. */
export const policyRestarts = ({ when, attempts }: RestartPolicy, exitCode: number, restarts: number): boolean =>
  when === 'always' || (when === 'on-failure' && exitCode !== 0 && restarts < (attempts ?? Number.POSITIVE_INFINITY));

export const NAMESPACE_KEYS = ['network_mode', 'pid', 'ipc'] as const;

/** The services whose namespaces this one joins. */
export const joinedBy = (service: ModelService): readonly string[] =>
  NAMESPACE_KEYS.flatMap((key) => /^service:(.+)/.exec(String(service[key]))?.[1] ?? []);

export const volumesFrom = (service: ModelService): readonly string[] =>
  Array.isArray(service['volumes_from']) ? service['volumes_from'].map(String) : [];

/** The services whose mounts this one takes over. */
export const lendersOf = (service: ModelService): readonly string[] =>
  volumesFrom(service).flatMap((from) => (from.startsWith('container:') ? [] : (from.split(':')[0] ?? [])));

/** The condition for each service that must have started before this one. */
export function conditionsOf(model: ComposeModel, name: string): ReadonlyMap<string, string> {
  const service = model.services[name] ?? {};
  const implied = [...joinedBy(service), ...lendersOf(service)].map((other) => [other, 'service_started'] as const);
  const written = Object.entries(service.depends_on ?? {}).map(([other, { condition }]) => [other, condition] as const);
  const exists = (other: string): boolean => model.services[other] !== undefined && countOf(model.services[other]) > 0;
  return new Map([...implied, ...written].filter(([other]) => other !== name && exists(other)));
}

export const isDeclaredOneOff = (model: ComposeModel, name: string): boolean =>
  Object.values(model.services).some(
    ({ depends_on: dependencies }) => dependencies?.[name]?.condition === 'service_completed_successfully',
  );

/** Returns `names` and every name that can be reached from them by following `next`. */
export function closureOf(names: Iterable<string>, next: (name: string) => Iterable<string>): ReadonlySet<string> {
  const reached = new Set(names);
  for (const name of reached) for (const other of next(name)) reached.add(other);
  return reached;
}

/** The service whose container has the network that this one uses. */
export function networkOwnerOf(model: ComposeModel, name: string): string {
  const joined = (service: string) => /^service:(.+)/.exec(model.services[service]?.network_mode ?? '')?.slice(1) ?? [];
  return [...closureOf([name], joined)].at(-1) ?? name;
}

export const mapValues = <From, To>(
  record: Readonly<Record<string, From>> | undefined,
  map: (value: From, key: string) => To,
): Record<string, To> => Object.fromEntries(Object.entries(record ?? {}).map(([key, value]) => [key, map(value, key)]));

export const without = <T extends object>(record: T, ...keys: readonly string[]): T =>
  Object.fromEntries(Object.entries(record).filter(([key]) => !keys.includes(key))) as T;

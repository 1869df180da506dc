// The calls of Docker's API about the containers of one placement: the live project, or a copy.

import { type Outcome, ok } from '@idunn/kernel';
import { z } from 'zod';
import { type Call, call, readFrames, readJson, textOf } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { type InspectedContainer, inspect, type NetworkEndpoint, NUMBER_LABEL } from '../inspected.ts';
import { isOfBuild, isOfJob, LABEL, serviceIn } from '../names.ts';

export type WithEngine = Pick<ComposeContext, 'engine'>;

/** The most characters that are kept of each line of a container's log. */
const LINE_LIMIT = 1_000;

const listSchema = z.array(z.object({ Id: z.string(), Names: z.array(z.string()).nullish() }));

export interface ProjectContainer {
  readonly id: string;
  readonly service: string;
  readonly image: string;
  readonly labels: Readonly<Record<string, string>>;
  /** True also while the container is paused. */
  readonly isRunning: boolean;
  readonly isPaused: boolean;
  /** False for a container that was only created, or that Docker is removing. */
  readonly hasRun: boolean;
  readonly pid: number;
  readonly exitCode: number;
  readonly wasOutOfMemory: boolean;
  /** When the container's last run began, by the wall clock. */
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  /** `null` without a health check. `status` is `starting`, `healthy` or `unhealthy`. */
  readonly health: { readonly status: string; readonly output: string; readonly argv: readonly string[] } | null;
  readonly hasTerminal: boolean;
  readonly stopSignal: string;
  /** Its `stop_grace_period`, if it has one. */
  readonly graceMs: number | null;
  readonly networkMode: string;
  /** Its IPv4 addresses, by the network's name in Docker. */
  readonly addresses: Readonly<Record<string, string>>;
  /** Its networks by their names in Docker, also while it is stopped. */
  readonly endpoints: Readonly<Record<string, NetworkEndpoint>>;
  readonly hostname: string;
  /** Where its volumes and mounted paths appear. */
  readonly mounts: readonly string[];
  /** Those of `mounts` whose volume Docker has named, and deletes with the container. */
  readonly anonymous: readonly string[];
}

/** The labels in `present` may have any value. */
export function labelFilter(
  wantedLabels: Readonly<Record<string, string>>,
  present: readonly string[] = [],
): { readonly filters: string } {
  const exact = Object.entries(wantedLabels).map(([name, value]) => `${name}=${value}`);
  return { filters: JSON.stringify({ label: [...exact, ...present] }) };
}

/** Reads one container. Returns `null` if it does not exist. */
export async function inspectContainer({ engine }: WithEngine, id: string): Promise<Outcome<ProjectContainer | null>> {
  const found = await inspect(engine, id);
  return found.ok ? ok(found.value && containerOf(found.value)) : found;
}

/** Whether the container belongs to a further replica or a canary. */
export const isExtra = ({ labels }: Pick<ProjectContainer, 'labels'>): boolean => serviceIn(labels).suffix !== '';

/**
 * The chosen containers of a placement, running or not. By default those are all but the extra ones. A job's
 * container is never chosen. Those of one service are in the order of their numbers.
 */
export async function containersOf(
  context: WithEngine,
  placement: string,
  isChosen = (container: ProjectContainer): boolean => !isExtra(container),
): Promise<Outcome<readonly ProjectContainer[]>> {
  const listed = await containersWith(context, { [LABEL.project]: placement });
  return listed.ok ? ok(listed.value.filter((one) => !isOfJob(one.labels) && isChosen(one))) : listed;
}

export async function containersWith(
  context: WithEngine,
  wantedLabels: Readonly<Record<string, string>>,
  present: readonly string[] = [],
): Promise<Outcome<readonly ProjectContainer[]>> {
  const query = { all: 'true', ...labelFilter(wantedLabels, present) };
  const listed = await readJson(context.engine, { method: 'GET', path: '/containers/json', query }, listSchema);
  if (!listed.ok) return listed;

  const containers: ProjectContainer[] = [];
  // Filter out builds' containers by name only in Idunn's own projects. In plain Compose, any name may be a service's.
  const isPlacement = wantedLabels[LABEL.project]?.startsWith('idunn') === true;
  const withoutBuilds = listed.value.filter(({ Names }) => !(isPlacement && Names?.some(isOfBuild)));
  for (const one of await Promise.all(withoutBuilds.map(({ Id }) => inspectContainer(context, Id)))) {
    if (!one.ok) return one;
    if (one.value !== null) containers.push(one.value);
  }
  return ok(containers.toSorted((one, other) => Number(one.labels[NUMBER_LABEL]) - Number(other.labels[NUMBER_LABEL])));
}

function containerOf(inspected: InspectedContainer): ProjectContainer {
  const { Id, Image, State, Config, HostConfig, Mounts, NetworkSettings } = inspected;
  const [form, ...words] = Config.Healthcheck?.Test ?? [];
  const argv = form === 'CMD-SHELL' ? [...(Config.Shell ?? ['/bin/sh', '-c']), ...words] : words;
  const networks = Object.entries(NetworkSettings?.Networks ?? {}).filter(([, { IPAddress }]) => IPAddress !== '');
  // A pause leaves a container `unhealthy` until its next check, although none has failed.
  const isUnchecked = State.Health?.Status === 'unhealthy' && State.Health.FailingStreak === 0;
  const status = isUnchecked ? 'starting' : (State.Health?.Status ?? '');
  return {
    id: Id,
    service: serviceIn(Config.Labels).service,
    image: Image,
    labels: Config.Labels ?? {},
    isRunning: State.Running,
    isPaused: State.Status === 'paused',
    hasRun: State.Running || State.Status === 'exited',
    pid: State.Pid,
    exitCode: State.ExitCode,
    wasOutOfMemory: State.OOMKilled,
    startedAtMs: Date.parse(State.StartedAt),
    finishedAtMs: Date.parse(State.FinishedAt),
    health: State.Health ? { status, output: State.Health.Log?.at(-1)?.Output ?? '', argv } : null,
    hasTerminal: Config.Tty,
    stopSignal: Config.StopSignal || 'SIGTERM',
    graceMs: typeof Config.StopTimeout === 'number' && Config.StopTimeout >= 0 ? Config.StopTimeout * 1_000 : null,
    networkMode: HostConfig.NetworkMode,
    addresses: Object.fromEntries(networks.map(([name, { IPAddress }]) => [name, IPAddress])),
    endpoints: NetworkSettings?.Networks ?? {},
    hostname: Config.Hostname ?? '',
    mounts: (Mounts ?? []).map(({ Destination }) => Destination),
    anonymous: (Mounts ?? []).flatMap(({ Name = '', Destination }) => (/^[0-9a-f]{64}$/.test(Name) ? Destination : [])),
  };
}

/** What a container printed last, each line only once. Empty if Docker keeps no log. */
export async function lastLines(
  { engine }: WithEngine,
  { id, hasTerminal }: Pick<ProjectContainer, 'id' | 'hasTerminal'>,
  count: number,
  redact: (text: string) => string,
): Promise<readonly string[]> {
  // Do not filter with `since`, because Docker notes the start time after the program has begun to print.
  const query = { stdout: 'true', stderr: 'true', tail: String(count) };
  const read = await call(engine.socket, { method: 'GET', path: `/containers/${id}/logs`, query }, async (answer) => {
    if (hasTerminal) return textOf(answer);
    const parts: Buffer[] = [];
    await readFrames(answer, (bytes) => parts.push(bytes));
    return Buffer.concat(parts).toString();
  });
  const lines = redact(read.ok ? read.value : '').split(/\r?\n/);
  return lines
    .filter((line, index) => line.trim() !== '' && lines.lastIndexOf(line) === index)
    .map((line) => line.slice(0, LINE_LIMIT).toWellFormed());
}

/** A command to run in a container, with Docker's names for its fields. */
export interface ExecCommand {
  readonly Cmd: readonly string[];
  readonly User?: string;
  readonly WorkingDir?: string;
  readonly Env?: readonly string[];
  readonly Privileged?: boolean;
}

/** Runs a command in a container, and discards its output. Returns whether it exited with 0 before `signal` aborted. */
export async function succeedsIn(
  context: WithEngine,
  { id }: ProjectContainer,
  command: ExecCommand,
  signal: AbortSignal,
): Promise<boolean> {
  const body = { ...command, AttachStdout: true, AttachStderr: true };
  const request: Call = { method: 'POST', path: `/containers/${id}/exec`, body, signal };
  const created = await readJson(context.engine, request, z.object({ Id: z.string() }));
  if (!created.ok) return false;
  const path = `/exec/${created.value.Id}`;
  await call(context.engine.socket, { method: 'POST', path: `${path}/start`, body: {}, signal }, async (answer) => {
    for await (const _ of answer);
  });
  const ended = await readJson(
    context.engine,
    { method: 'GET', path: `${path}/json`, signal },
    z.object({ Running: z.boolean(), ExitCode: z.int().nullable() }),
  );
  return ended.ok && !ended.value.Running && ended.value.ExitCode === 0;
}

/** Runs a container's health check now. Docker would first wait for its interval, which is 30 s by default. */
export const passesHealthCheck = (
  context: WithEngine,
  container: ProjectContainer,
  signal: AbortSignal,
): Promise<boolean> => succeedsIn(context, container, { Cmd: container.health?.argv ?? [] }, signal);

// The containers of an upgrade. They have no network, and run nothing but the commands that Idunn gives them.

import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { z } from 'zod';
import { readJson } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { orThrow } from '../data/base-backup.ts';
import type { ModelService } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import { composeUp, writeModel } from '../run/compose-up.ts';
import { containersOf } from '../run/engine-api.ts';
import { ensureResources } from '../run/resources.ts';
import { mapValues, without } from '../run/services.ts';
import { clearCopy, type IsolatedCopy, onCopy } from '../trial/copy.ts';
import { isolated } from '../trial/start.ts';
import { exitCodeOf } from '../watch/exec.ts';
import { attachTo, outputsOf } from '../watch/exec-streams.ts';

/** The end of a command's error output that is kept, in characters. */
const ERROR_LIMIT = 8_000;
const IDLE = { entrypoint: ['sleep'], command: ['365d'], healthcheck: { disable: true } };
const OF_OTHER_CONTAINERS = ['depends_on', 'links', 'networks', 'network_mode', 'volumes_from', 'ipc', 'pid'];

export interface CommandOptions {
  readonly user?: string;
  readonly variables?: Readonly<Record<string, string>>;
  readonly input?: AsyncIterable<Uint8Array>;
  /** Consumes the command's output as a stream. Without it, the output is returned as a string. */
  readonly read?: (output: Readable) => Promise<void>;
}

/** Throws with the command's error output unless it exits with 0. */
export type RunInContainer = (argv: readonly string[], options?: CommandOptions) => Promise<string>;

/** A service with its mounts, variables and user, but without its ties to the others. */
export const standingAlone = ({ model }: RunnableProject, name: string): ModelService => ({
  ...without(model.services[name] ?? {}, ...OF_OTHER_CONTAINERS, 'pre_start', 'post_start'),
  network_mode: 'none',
});

/** Only a service's image and user. */
export function programsOf({ model }: RunnableProject, name: string): ModelService {
  const { image, user } = model.services[name] ?? {};
  return { image, user, pull_policy: 'never', network_mode: 'none' };
}

/** Replaces the copy's containers with these. */
export async function startIdle(
  copy: IsolatedCopy,
  project: RunnableProject,
  services: Readonly<Record<string, ModelService>>,
  signal: AbortSignal,
): Promise<(service: string) => RunInContainer> {
  const { context, placement } = copy;
  orThrow(await clearCopy(copy));
  const model = { ...project.model, services: mapValues(services, (service) => ({ ...service, ...IDLE })) };
  const start = { project: { ...project, placement, model }, leftOut: new Map(), hasNetwork: false };
  const idle = await isolated(copy, start);
  await writeModel(context, idle, orThrow(await ensureResources(context, idle.model, placement)));
  orThrow(await composeUp(context, idle, Object.keys(services), signal));
  const containers = orThrow(await containersOf(context, placement.name));
  return (service) => {
    const container = containers.find((one) => one.service === service);
    if (container === undefined) throw new Error(`its container ${service} was removed`);
    return (argv, options = {}) => runIn(context, container.id, argv, options, signal);
  };
}

export async function runIn(
  context: ComposeContext,
  id: string,
  argv: readonly string[],
  { user = '', variables = {}, input, read }: CommandOptions,
  signal: AbortSignal,
): Promise<string> {
  const Env = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
  const body = { Cmd: argv, User: user, Env, AttachStdin: input !== undefined, AttachStdout: true, AttachStderr: true };
  const request = { method: 'POST', path: `/containers/${id}/exec`, body, signal } as const;
  const { Id: exec } = orThrow(await readJson(context.engine, request, z.object({ Id: z.string() })));
  const socket = orThrow(await attachTo(context.engine.socket, exec, false));
  const close = (): void => void socket.destroy();
  signal.addEventListener('abort', close);
  try {
    signal.throwIfAborted();
    const { stdout, stderr } = outputsOf(socket, false);
    let errors = '';
    stderr?.setEncoding('utf8').on('data', (more: string) => void (errors = (errors + more).slice(-ERROR_LIMIT)));
    // Ignore write errors. A command that fails stops reading, and its exit code reports the failure.
    if (input !== undefined) void pipeline(input, socket).catch(close);
    const output = await (read ?? text)(stdout);
    signal.throwIfAborted();
    const code = await exitCodeOf(context, exec);
    if (code !== 0) throw new Error(errors.trim() || output?.trim() || `${argv[0]} ended with the code ${code}`);
    return output?.trim() ?? '';
  } finally {
    signal.removeEventListener('abort', close);
    close();
  }
}

/** Runs an image's `postgres --version`, and returns the major version. Returns `null` if that fails. */
export function askVersion(
  context: ComposeContext,
  project: RunnableProject,
  service: string,
  signal: AbortSignal,
): Promise<number | null> {
  return onCopy(context, { ...project.placement, kind: 'upgrade' }, async (copy) => {
    const inside = await startIdle(copy, project, { server: programsOf(project, service) }, signal);
    return Number(/\) (9\.\d|\d+)/.exec(await inside('server')(['postgres', '--version']))?.[1]) || null;
  }).catch(() => null);
}

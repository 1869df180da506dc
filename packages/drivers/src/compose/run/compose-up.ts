// Lets Compose create and start some services of a project.

import { join } from 'node:path';
import { type Outcome, ok, pause, refusal, refused } from '@idunn/kernel';
import { makeDirectory, placePrivate, unlinkIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { readJson } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { type ComposeModel, fileVariablesOf, type ModelFile, type ModelService } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import { lastLines } from './engine-api.ts';
import { checkMounts, mountsInData } from './mounts.ts';
import { mountsOfSlot } from './own-volumes.ts';
import type { Addresses } from './resources.ts';
import { conditionsOf, countOf, mapValues } from './services.ts';
import type { Resource } from './storage.ts';
import { addressIn } from './subnets.ts';

const QUOTED_LINES = 4;
const HOOK_LINES = 20;
/** Compose keeps the container of a failed `pre_start` hook, and names it. Idunn quotes its output, and removes it. */
const KEPT_HOOK = / \(hook container ([0-9a-f]+) retained for inspection\)/;
/** How long Compose may go on after its start has been given up. */
const FINISH_MS = 10_000;
/** Compose's lines about its progress, and about the extra containers, which its model lacks. */
const PROGRESS = /^\s*(?:Container|Network|Volume) \S+\s+\w+\s*$|^\s*$|Found orphan containers/;
/**
 * Compose reads a secret's or config's value from its own environment. This prefix keeps a name such as LD_PRELOAD from
 * affecting Compose (I11).
 */
const FILE_VARIABLE_PREFIX = 'IDUNN_FILE_';
/** Caches Docker's default log driver. The driver `json-file` needs limits, or it fills the disk. */
const logDrivers = new WeakMap<object, string>();

/**
 * The model as Compose gets it. Networks and volumes exist already. Idunn has waited for each dependency's condition,
 * so Compose only keeps the order. Pure.
 */
export function modelForCompose(
  model: ComposeModel,
  { subnets, numbers }: Addresses,
  logging: object | null,
): ComposeModel {
  const services = mapValues(model.services, (service, name): ModelService => {
    const number = countOf(service) === 1 ? numbers[name] : undefined;
    const networks = mapValues(service.networks, (options, network) => {
      const subnet = subnets[network];
      if (subnet === undefined || number === undefined) return options;
      return { ...options, ipv4_address: addressIn(subnet, number) };
    });
    const order = [...conditionsOf(model, name).keys()].map((other) => [other, { condition: 'service_started' }]);
    return {
      ...(logging && { logging }),
      ...service,
      ...(service.networks && { networks }),
      ...(service.volumes && { volumes: mountsOfSlot(service, 1) }),
      depends_on: Object.fromEntries(order),
    };
  });
  const asExternal = ({ name }: Resource): Resource => ({ name, external: true });
  return {
    ...model,
    services,
    networks: mapValues(model.networks, asExternal),
    volumes: mapValues(model.volumes, asExternal),
    secrets: mapValues(model.secrets, withPrefixedVariable),
    configs: mapValues(model.configs, withPrefixedVariable),
  };
}

const withPrefixedVariable = (file: ModelFile): ModelFile =>
  file.environment ? { ...file, environment: FILE_VARIABLE_PREFIX + file.environment } : file;

const modelFile = ({ placement, suffix = '' }: RunnableProject): string =>
  join(placement.privateDirectory, `model${suffix}.json`);

export const removeModel = (project: RunnableProject): Promise<unknown> => unlinkIfThere(modelFile(project));

export async function writeModel(
  context: ComposeContext,
  project: RunnableProject,
  addresses: Addresses,
): Promise<void> {
  const logging = await defaultLogging(context, project);
  await makeDirectory(project.placement.privateDirectory);
  await placePrivate(modelFile(project), JSON.stringify(modelForCompose(project.model, addresses, logging)));
}

/** The `logging` of a service that has none. `null` leaves it to Docker. */
export async function defaultLogging(context: ComposeContext, project: RunnableProject): Promise<object | null> {
  if (!logDrivers.has(context.engine)) {
    const info = await readJson(
      context.engine,
      { method: 'GET', path: '/info' },
      z.object({ LoggingDriver: z.string() }),
    );
    if (info.ok) logDrivers.set(context.engine, info.value.LoggingDriver);
  }
  const { logBytes, logFiles } = project.launch.limits;
  const options = { 'max-size': String(logBytes), 'max-file': String(Math.max(2, logFiles)) };
  return logDrivers.get(context.engine) === 'json-file' ? { driver: 'json-file', options } : null;
}

/** The last lines of Compose's errors, without those about its progress. */
export function composeError(stderr: string): readonly string[] {
  const lines = stderr.replaceAll(FILE_VARIABLE_PREFIX, '').split('\n');
  return lines.filter((line) => !PROGRESS.test(line)).slice(-QUOTED_LINES);
}

/** The environment from which Compose takes the secrets and configs that come from variables. */
export function variablesForCompose({ model, variables }: RunnableProject): Readonly<Record<string, string>> {
  const names = fileVariablesOf(model);
  const used = Object.entries(variables).filter(([name]) => names.includes(name));
  return Object.fromEntries(used.map(([name, value]) => [FILE_VARIABLE_PREFIX + name, value]));
}

interface UpOptions {
  /** These containers of another version keep running, so Compose must add to them. */
  readonly spared?: readonly { readonly service: string }[];
  /** Compose starts nothing. Each listed service gets `count` containers, and `service` is merged into its model. */
  readonly createOnly?: readonly { readonly name: string; readonly count: number; readonly service: ModelService }[];
}

/** Starts the containers of `services`, and creates those that are missing. Their other dependencies must be there. */
export async function composeUp(
  context: ComposeContext,
  project: RunnableProject,
  services: readonly string[],
  signal: AbortSignal,
  { spared = [], createOnly }: UpOptions = {},
): Promise<Outcome<'started'>> {
  const { placement, redact } = project;
  const safe = await checkMounts(
    placement,
    mountsInData(project, services).map(({ path }) => path),
  );
  if (!safe.ok) return safe;

  const variables = variablesForCompose(project);
  // With `--compatibility`, `_` separates the parts of a container's name. With `-`, two targets could clash.
  const projectOptions = ['--compatibility', '--project-name', placement.name, '--file', modelFile(project)];
  const scale = services.flatMap((name) => {
    const old = spared.filter(({ service }) => service === name).length;
    const all = countOf(project.model.services[name] ?? {});
    const count = old + (createOnly?.find((one) => one.name === name)?.count ?? all);
    return count === all ? [] : ['--scale', `${name}=${count}`];
  });
  if (createOnly?.length) {
    const file = join(placement.privateDirectory, 'override.json');
    const overrides = Object.fromEntries(createOnly.map(({ name, service }) => [name, service]));
    await placePrivate(file, JSON.stringify({ services: overrides }));
    projectOptions.push('--file', file);
  }
  const args = [
    ...projectOptions,
    'up',
    createOnly ? '--no-start' : '--detach',
    '--no-deps',
    '--no-recreate',
    '--no-build',
    ...scale,
    '--',
    ...services.map((name) => name + (project.suffix ?? '')),
  ];

  // After an abort, let Compose finish first. If it were killed at once, Docker might still create a container after
  // the caller's cleanup.
  const [overdue, done] = [new AbortController(), new AbortController()];
  const giveUp = (): void => void pause(context.timers, FINISH_MS, done.signal).then(() => overdue.abort());
  signal.addEventListener('abort', giveUp, { signal: done.signal });
  if (signal.aborted) overdue.abort();
  const ended = await context.compose.run({ args, variables, signal: overdue.signal }).finally(() => done.abort());
  if (!ended.ok) return ended;
  if (ended.value.code === 0) return ok('started');

  const [keptHook = '', id] = KEPT_HOOK.exec(ended.value.stderr) ?? [];
  const hookLines = id === undefined ? [] : await lastLines(context, { id, hasTerminal: false }, HOOK_LINES, redact);
  const output = composeError(redact(ended.value.stderr).replace(keptHook, ''));
  const reason = `Compose could not start ${services.join(', ')}: ${output.join(' ').trim() || 'it was interrupted'}`;
  return refused(
    refusal('compose-container-failed', reason, { detail: { services, lastLines: [...hookLines, ...output] } }),
  );
}

// Finds the variables that reach no container, and those for which a container keeps another value.
import { resolve } from 'node:path';
import { parseJsonOrNull } from '@idunn/kernel';
import type { ProjectSurvey } from '@idunn/release';
import { type ComposeModel, fileVariablesOf, unescaped } from '../model.ts';
import { TREE_PATH } from '../names.ts';
import { below, pathsOf } from '../run/storage.ts';
import { AS_JSON, runConfig } from './config.ts';
import { assignedIn } from './env-file.ts';
import { tableOf } from './grants/findings.ts';
import type { InspectedProject } from './inspect.ts';
import type { ReadingContext } from './sandboxed.ts';
import { untrackedContents } from './values.ts';

type Effects = Required<Pick<ProjectSurvey, 'unusedVariables' | 'overriddenVariables'>>;

export async function variableEffects(
  context: ReadingContext,
  inspection: InspectedProject,
  signal: AbortSignal,
): Promise<Effects> {
  const { reading, model } = inspection;
  if (model === null) return { unusedVariables: [], overriddenVariables: [] };
  const { project, values } = reading;
  const holders = (name: string, hasValue: boolean): string[] =>
    Object.entries(model.services).flatMap(([service, { environment, build }]) => {
      const given = [environment?.[name], tableOf(build?.['args'])[name]].filter((one) => typeof one === 'string');
      return given.length > 0 && given.some((one) => unescaped(one) === values.variables[name]) === hasValue
        ? service
        : [];
    });
  const names = Object.keys(values.variables).filter(
    (name) => !name.startsWith('COMPOSE_') && !fileVariablesOf(model).includes(name),
  );
  const doubtful = names.filter((name) => holders(name, true).length === 0 || holders(name, false).length > 0);
  const unreferenced = await notReferenced(context, inspection, model, doubtful, signal);
  const unreached = unreferenced.filter((name) => holders(name, true).length === 0);
  const lost = await withoutEffect(context, inspection, unreached, signal);

  const files = [...untrackedContents(project.untracked, values)];
  const assigning = (name: string) =>
    files.flatMap(([path, bytes]) => (assignedIn(String(bytes)).includes(name) ? path : []));
  const isWhole = (path: string): boolean => 'secret' in (project.untracked[path] ?? {});
  return {
    unusedVariables: lost.filter(
      (name) => holders(name, false).length === 0 && !assigning(name).some((path) => mayBeRead(model, path)),
    ),
    overriddenVariables: unreferenced.flatMap((name) => {
      const [services, file] = [holders(name, false), assigning(name).findLast(isWhole)];
      return services.length === 0 ? [] : { name, services, hasEffect: !lost.includes(name), ...(file && { file }) };
    }),
  };
}

/** Whether a program may read this file of the tree itself, because it is mounted or lies in a build's context. */
const mayBeRead = (model: ComposeModel, path: string): boolean =>
  Object.values(model.services)
    .flatMap((service) => [...pathsOf(model, service).map((mount) => mount.path), service.build?.context ?? []].flat())
    .some((root) => below(root, resolve(TREE_PATH, path)) !== null);

/** Leaves out the names that a running service interpolates. Comments and services of other profiles do not count. */
async function notReferenced(
  context: ReadingContext,
  { reading, text }: InspectedProject,
  model: ComposeModel,
  names: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (names.length === 0 || reading.project.dockerfile !== undefined) return [];
  const ended = await runConfig(context, reading, [...AS_JSON, '--no-interpolate'], signal);
  const { services, ...top } = tableOf(ended.ok && ended.value.code === 0 ? parseJsonOrNull(ended.value.stdout) : null);
  const running = Object.keys(model.services).map((name) => tableOf(services)[name]);
  const shared = Object.entries(top).filter(([key]) => !key.startsWith('x-'));
  const searched = services === undefined ? text : JSON.stringify([running, shared]);
  const referenced = Array.from(searched.matchAll(/\$\{?(\w+)/g), ([, name]) => name);
  return names.filter((name) => !referenced.includes(name));
}

/**
 * Lets Compose read the project with other values for these names, because an env file may refer to them. Returns the
 * names whose new value shows nowhere, and none if Compose stumbles over one.
 */
async function withoutEffect(
  context: ReadingContext,
  { reading }: InspectedProject,
  names: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (names.length === 0) return [];
  const probe = (name: string): string => `idunn-probe-${names.indexOf(name)}-`;
  const variables = { ...reading.values.variables, ...Object.fromEntries(names.map((name) => [name, probe(name)])) };
  const ended = await runConfig(context, { ...reading, values: { ...reading.values, variables } }, AS_JSON, signal);
  return ended.ok && ended.value.code === 0 ? names.filter((name) => !ended.value.stdout.includes(probe(name))) : [];
}

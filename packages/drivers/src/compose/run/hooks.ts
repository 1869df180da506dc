// Compose runs a container's `pre_start` and `post_start` hooks. Idunn stops containers itself, so it runs the
// `pre_stop` hooks.

import { join } from 'node:path';
import { type Outcome, ok, parseJsonOrNull } from '@idunn/kernel';
import { placePrivate, readIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { readJson, send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { type ModelService, unescaped } from '../model.ts';
import { isOfBuild, LABEL, privateDirectory } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { type ExecCommand, labelFilter, type ProjectContainer, succeedsIn } from './engine-api.ts';
import { RUN_LABEL } from './services.ts';

const hookSchema = z.object({
  command: z.array(z.string()).default([]),
  user: z.string().default(''),
  working_dir: z.string().default(''),
  environment: z.record(z.string(), z.string().nullable()).default({}),
  privileged: z.boolean().default(false),
});
type Hook = z.infer<typeof hookSchema>;

const hooksFile = (directory: string): string => join(directory, 'pre-stop.json');

/** Two versions of a service may run at once, so its hooks are filed under its digest. */
const serviceDigest = ({ labels }: Pick<ModelService, 'labels'>): string => labels?.[RUN_LABEL.digest] ?? '';

async function savedHooks(directory: string): Promise<Readonly<Record<string, readonly Hook[]>>> {
  const saved = await readIfThere(hooksFile(directory));
  return z.record(z.string(), z.array(hookSchema)).safeParse(parseJsonOrNull(saved ?? '')).data ?? {};
}

/**
 * Saves each service's hooks in a private file, and keeps the hooks of the `existing` containers. A label would be
 * unsafe: `docker events` would show their secrets, and an image could set privileged hooks (I11).
 */
export async function savePreStopHooks(
  { model, placement: { privateDirectory: directory } }: RunnableProject,
  existing: readonly ProjectContainer[],
): Promise<void> {
  const earlier = Object.entries(await savedHooks(directory)).filter(([key]) =>
    existing.map(serviceDigest).includes(key),
  );
  const current = Object.values(model.services).map((service) => [
    serviceDigest(service),
    parseJsonOrNull(unescaped(JSON.stringify(service['pre_stop'] ?? []))),
  ]);
  await placePrivate(hooksFile(directory), JSON.stringify(Object.fromEntries([...earlier, ...current])));
}

async function hooksOf(context: ComposeContext, container: ProjectContainer): Promise<readonly Hook[]> {
  const saved = await savedHooks(privateDirectory(context, container.labels[LABEL.project] ?? ''));
  return saved[serviceDigest(container)] ?? [];
}

/** Runs the hooks in order. A failure only causes a warning, so that a broken hook cannot block its own fix. */
export async function runPreStopHooks(
  context: ComposeContext,
  container: ProjectContainer,
  limitMs: number,
): Promise<void> {
  const { labels, service } = container;
  const signal = AbortSignal.timeout(limitMs);
  for (const hook of await hooksOf(context, container)) {
    if (await succeedsIn(context, container, commandOf(hook), signal)) continue;
    const fault = signal.aborted ? `took longer than its stop_grace_period of ${limitMs / 1_000} s` : 'failed';
    context.warn(`A pre_stop hook of ${service} ${fault}. Idunn stops the container anyway.`, labels[LABEL.target]);
    return;
  }
}

const commandOf = (hook: Hook): ExecCommand => ({
  Cmd: hook.command,
  User: hook.user,
  WorkingDir: hook.working_dir,
  Env: Object.entries(hook.environment).map(([name, value]) => (value === null ? name : `${name}=${value}`)),
  Privileged: hook.privileged,
});

const listSchema = z.array(z.object({ Id: z.string(), Names: z.array(z.string()).nullish() }));
const lenderSchema = z.object({ HostConfig: z.object({ VolumesFrom: z.array(z.string()).nullish() }).optional() });

/**
 * Removes the `pre_start` containers that have the volumes of a container which never started. Compose keeps a hook
 * that failed, and one may still be running after Compose was killed (C1). Like a build's container, it has a random
 * name.
 */
export async function removePreStartContainers(
  context: ComposeContext,
  { id, isRunning, labels, service }: ProjectContainer,
): Promise<Outcome<unknown>> {
  if (isRunning) return ok(null);
  const query = {
    all: 'true',
    ...labelFilter({ [LABEL.project]: labels[LABEL.project] ?? '', [LABEL.service]: service }),
  };
  const listed = await readJson(context.engine, { method: 'GET', path: '/containers/json', query }, listSchema);
  if (!listed.ok) return listed;
  for (const { Id } of listed.value.filter(({ Names }) => Names?.some(isOfBuild))) {
    const path = `/containers/${Id}`;
    const read = await readJson(context.engine, { method: 'GET', path: `${path}/json`, allow: [404] }, lenderSchema);
    const isHook = read.ok && read.value.HostConfig?.VolumesFrom?.includes(id) === true;
    const removed = isHook
      ? await send(context.engine, { method: 'DELETE', path, query: { force: 'true' }, allow: [404, 409] })
      : read;
    if (!removed.ok) return removed;
  }
  return ok(null);
}

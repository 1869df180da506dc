import { createHash, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { writeDurably } from '@idunn/release';
import { makeDirectory, namesIn, unlinkIfThere } from '@idunn/system/files';
import type { ContainerEngine } from '../../runtime/containers/engine.ts';
import { call, textOf } from '../../runtime/containers/http.ts';

export const BUILD_LABEL = 'idunn.build';
/** Overrides a base image's label, by which Compose would take a preview's build for a project's container. */
export const NO_PROJECT = { 'com.docker.compose.project': '-' } as const;

export const shortHash = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);

/** The value of `BUILD_LABEL` on a target's layers. No two fleets share the directory of their stages. */
export const layerOwner = (stages: string, target: string): string => shortHash(`${stages}/${target}`);

/** The name of a target's newest image from BuildKit. */
export const builtName = (owner: string): string => `localhost/idunn-build/${owner}:latest`;

/** Whether the target's newest image from BuildKit has a label with this value. */
export async function wasBuiltWith({ socket }: ContainerEngine, owner: string, value: string): Promise<boolean> {
  const image = await call(socket, { method: 'GET', path: `/images/${builtName(owner)}/json` }, textOf);
  return image.ok && image.value.includes(JSON.stringify(value));
}

/** The directory with one key file for each target that has layers. A leading dot marks a removed target. */
export const layerKeys = (stages: string): string => join(dirname(stages), 'layer-keys');

/**
 * A random key that makes the history of a target's layers unguessable. Podman reuses any image whose history matches,
 * even a pulled one. A branch that knew production's history could otherwise plant a layer through its own base image.
 */
export async function layerKey(stages: string, target: string): Promise<string> {
  const file = join(layerKeys(stages), target);
  await makeDirectory(dirname(file));
  if (!existsSync(file)) await writeDurably(file, randomUUID(), 0o600);
  return readFile(file, 'utf8');
}

/** Removes all layers of a removed target. Layers that cannot be removed now are retried at the next removal. */
export async function removeLayers(engine: ContainerEngine, stages: string, target: string): Promise<void> {
  const directory = layerKeys(stages);
  if (existsSync(join(directory, target))) await writeDurably(join(directory, `.${target}`), '', 0o600);
  await unlinkIfThere(join(directory, target));
  const now = await namesIn(directory);
  for (const name of now.filter((one) => one.startsWith('.'))) {
    const isBack = now.includes(name.slice(1));
    if (isBack || (await removeAll(engine, layerOwner(stages, name.slice(1)))))
      await unlinkIfThere(join(directory, name));
  }
}

/**
 * Removes the owner's layers, and returns whether all are gone. It works in rounds, because the container engine lists
 * only layers without a child.
 */
async function removeAll(engine: ContainerEngine, owner: string, before: readonly string[] = []): Promise<boolean> {
  if (before.length === 0 && !(await engine.removeImage(builtName(owner))).ok) return false;
  const listed = await engine.unnamedImages(`${BUILD_LABEL}=${owner}`);
  if (!listed.ok || listed.value.every((id) => before.includes(id))) return listed.ok && listed.value.length === 0;
  for (const id of listed.value) await engine.removeImage(id);
  return removeAll(engine, owner, listed.value);
}

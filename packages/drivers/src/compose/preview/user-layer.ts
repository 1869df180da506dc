// Adds a layer that lets the preview's user run an image which expects root or its own user.

import { createWriteStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { digestJson, type Outcome, ok } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { type AddEntry, tarEntries, tarOf } from '@idunn/release/tar';
import { type FileOwner, unlinkIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { addDockerfile } from '../../build/dockerfile/context.ts';
import { engineBuild } from '../../build/dockerfile/engine-build.ts';
import { BUILD_LABEL, NO_PROJECT } from '../../build/dockerfile/layers.ts';
import { homeOf, openedEntry, RULES_VERSION } from '../../build/dockerfile/open-up.ts';
import { readJson } from '../../runtime/containers/http.ts';
import { type EngineImage, inspectImage } from '../images/engine.ts';
import { repositoryOf } from '../images/names.ts';
import { textOf } from '../read/grants/findings.ts';
import { labelsOf } from '../run/rewrite.ts';
import { below } from '../run/storage.ts';
import type { PreviewBuild } from './build.ts';

const ACCOUNTS_LIMIT_BYTES = 2 ** 20;

export interface UserLayer {
  readonly user: FileOwner;
  /** The image's own `USER`, whose home directory the preview's user gets. */
  readonly imageUser: string;
  readonly workingDirectory: string;
  /** Where volumes are mounted. Docker fills an empty one with the image's files, and keeps their owners. */
  readonly volumes: readonly string[];
}

/** Returns the name of the image with that layer. `owner` is the label by which the preview's layers are removed. */
export async function withUserLayer(
  work: PreviewBuild,
  { Id, Config }: EngineImage,
  { user, volumes, owner }: Pick<UserLayer, 'user' | 'volumes'> & { readonly owner: string },
): Promise<Outcome<string>> {
  const { context, target, site, signal } = work;
  const layer = {
    user: { ...user },
    imageUser: textOf(Config?.['User']),
    workingDirectory: textOf(Config?.['WorkingDir']).replace(/\/$/, '') || '/app',
    volumes: [...volumes, ...Object.keys(Config?.Volumes ?? {})],
  };
  const name = `${repositoryOf(context, target)}:user-${digestJson([RULES_VERSION, Id, layer]).slice(-32)}`;
  const had = await inspectImage(context.engine, name);
  if (!had.ok) return had;
  if (had.value !== null) return ok(name);
  const file = join(site.paths.root, 'user-layer.tar');
  try {
    const written = await writeLayer(work, Id, layer, file);
    if (!written.ok) return written;
    const files = tarOf(async (add) => {
      await add({ name: 'layer.tar', size: (await stat(file)).size }, fileChunks(file));
      const labels = Object.entries({ [BUILD_LABEL]: owner, ...NO_PROJECT }).map((label) => label.join('='));
      await addDockerfile(add, `FROM ${Id}\nLABEL ${labels.join(' ')}\nADD layer.tar /\n`);
    });
    const built = await engineBuild(context.engine.socket, files, { t: name, networkmode: 'none' }, signal, () => {});
    return built.ok ? ok(name) : built;
  } finally {
    await unlinkIfThere(file);
  }
}

/** Reads the image's files from a container that never starts. */
async function writeLayer(work: PreviewBuild, Image: string, layer: UserLayer, file: string): Promise<Outcome<void>> {
  const { context, target, signal } = work;
  const Labels = { ...labelsOf(context.fleet, { target, isCopy: true }), ...NO_PROJECT };
  const body = { Image, Entrypoint: ['none'], Labels, HostConfig: { NetworkMode: 'none' } };
  const request = { method: 'POST', path: '/containers/create', body } as const;
  const made = await readJson(context.engine, request, z.object({ Id: z.string() }));
  if (!made.ok) return made;
  const written = await context.engine.download(`/containers/${made.value.Id}/export`, signal, (files) =>
    pipeline(
      tarOf((add) => addUserLayer(add, files, layer)),
      createWriteStream(file),
    ),
  );
  await context.engine.remove(made.value.Id);
  return written;
}

/**
 * Writes the layer: a copy of each entry that the preview's user must own, and an account for that user. PostgreSQL and
 * other programs do not run as a user without a name.
 */
export async function addUserLayer(add: AddEntry, files: AsyncIterable<Uint8Array>, layer: UserLayer): Promise<void> {
  const { user, imageUser, workingDirectory, volumes } = layer;
  const accounts = new Map([
    ['/etc/passwd', ''],
    ['/etc/group', ''],
  ]);
  for await (const entry of tarEntries(files)) {
    const { name, type, size, mode, mtime } = entry.header;
    const path = posix.resolve('/', name);
    if (path === '/' || (type !== 'file' && type !== 'directory')) continue;
    const isInVolume = volumes.some((volume) => below(volume, path) !== null);
    if (accounts.has(path) && size <= ACCOUNTS_LIMIT_BYTES) accounts.set(path, (await buffer(entry)).toString());
    else if (isInVolume || openedEntry(entry.header, workingDirectory) !== null) {
      const header = { name: path.slice(1), type, size, mtime, mode: mode & 0o1777, ...user };
      await add(header, type === 'file' ? entry : undefined);
    }
  }
  const [users = '', groups = ''] = accounts.values();
  const home = homeOf(imageUser, users) ?? '/tmp';
  await add({ name: 'etc/passwd', mode: 0o644 }, `preview:x:${user.uid}:${user.gid}::${home}:/bin/sh\n${users}`);
  await add({ name: 'etc/group', mode: 0o644 }, `preview:x:${user.gid}:\n${groups}`);
}

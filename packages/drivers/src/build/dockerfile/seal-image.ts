import { createWriteStream } from 'node:fs';
import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type Outcome, ok } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import type { DockerfileGrant } from '@idunn/release';
import { tarOf } from '@idunn/release/tar';
import { confined } from '../../runtime/containers/confined.ts';
import type { ContainerEngine } from '../../runtime/containers/engine.ts';
import { machineIds, rootOf } from '../../runtime/containers/root.ts';
import type { StepContext } from '../runner/confinement.ts';
import { addDockerfile } from './context.ts';
import { type Built, engineBuild } from './engine-build.ts';
import { BUILD_LABEL } from './layers.ts';
import { addOpened, homeOf } from './open-up.ts';

const LAYER = 'permissions.tar';
/** The build's caches in the home directory stay read-only, and these programs do not start without a writable one. */
const CACHES = ['UV_CACHE_DIR=/tmp/uv-cache', 'npm_config_cache=/tmp/npm-cache'];

interface SealingContext extends Pick<StepContext<DockerfileGrant>, 'request' | 'tree' | 'paths' | 'signal'> {
  /** The labels by which the next daemon finds the build's containers. */
  readonly labels: Readonly<Record<string, string>>;
  /** The value of `BUILD_LABEL` on the target's layers. */
  readonly owner: string;
  readonly write: (text: string) => void;
}

/** Makes the step's output from the image that the engine has built. */
export async function sealImage(
  engine: ContainerEngine,
  built: Built,
  site: SealingContext,
): Promise<Outcome<unknown>> {
  const { request, tree, paths, signal, labels, owner, write } = site;
  write('saving the image\n');
  const name = `idunn-${request.requestId}-files`;
  const { hasOwnUsers, mayBeRoot } = request.step.dockerfile ?? {};
  const security = hasOwnUsers && (await engine.knownSecurity());
  if (security?.ok === false) return security;
  const root = mayBeRoot ? 'unmapped' : 'mapped';
  const asked = { target: name, root, user: request.serviceUser, startsAsRoot: true } as const;
  // With its own users, an image needs no layer that opens its files to the service's.
  const isAsMade = security !== undefined && rootOf(asked, security.value, machineIds()).ok;
  const last = isAsMade ? ok(built) : await openUp(engine, built.id, { name, labels, directory: paths.root, signal });
  if (!last.ok) return last;
  const saved = await saveImage(engine, last.value.id, join(tree, request.step.dockerfile?.archive ?? ''), signal);
  // Layers that cannot be pruned now are pruned after the next build.
  if (saved.ok) await pruneLayers(engine, owner, [built, last.value]);
  return saved;
}

interface OpeningContext {
  /** The name of the container used to export the image's files. It is never started. */
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** A directory that no step can write to. */
  readonly directory: string;
  readonly signal: AbortSignal;
}

/** The image with one more layer, which lets the binding's user do what the image's own user could. */
async function openUp(engine: ContainerEngine, id: string, site: OpeningContext): Promise<Outcome<Built>> {
  const { name, labels, directory, signal } = site;
  const image = await engine.ensureImage(id, signal);
  if (!image.ok) return image;
  const made = await engine.create(name, {
    Image: id,
    Entrypoint: ['never-started'],
    Env: [],
    User: '0:0',
    Labels: labels,
    Healthcheck: { Test: ['NONE'] },
    HostConfig: confined({ network: 'none', mounts: [], devices: [], limits: {} }),
  });
  const layer = join(directory, LAYER);
  const workingDirectory = (image.value.Config.WorkingDir ?? '').replace(/\/$/, '') || '/app';
  let accounts = '';
  const listed = made.ok
    ? await engine.download(`/containers/${name}/export`, signal, (files) => {
        const opened = tarOf(async (add) => {
          accounts = await addOpened(add, files, workingDirectory);
        });
        return pipeline(opened, createWriteStream(layer, { mode: 0o600 }));
      })
    : made;
  await engine.remove(name);
  if (!listed.ok) return listed;
  // The binding's user has no home in the image, and the build may have installed packages into that of its own user.
  const { User, Env } = image.value.Config;
  const home = homeOf(User ?? '', accounts);
  const isUnset = (line: string): boolean => (Env ?? []).every((one) => one.split('=')[0] !== line.split('=')[0]);
  const variables = (home === null ? [] : [`HOME=${home}`, ...CACHES]).filter(isUnset);
  const context = tarOf(async (add) => {
    await add({ name: LAYER, size: (await stat(layer)).size }, fileChunks(layer));
    await addDockerfile(
      add,
      [`FROM ${id}`, `ADD ${LAYER} /`, ...variables.map((line) => `ENV ${line}`), ''].join('\n'),
    );
  });
  return engineBuild(engine.socket, context, {}, signal, () => {});
}

/** Writes the image as an archive. Deletes the file first, because the repository may have a symlink at that path. */
async function saveImage(
  engine: ContainerEngine,
  id: string,
  file: string,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  return engine.download(`/images/${id}/get`, signal, async (archive) => {
    await rm(file, { force: true });
    await pipeline(archive, createWriteStream(file, { flags: 'wx', mode: 0o644 }));
  });
}

/** Removes the target's layers that neither this build nor a release uses, also those of builds that never ended. */
export async function pruneLayers(
  engine: ContainerEngine,
  owner: string,
  builds: readonly Built[],
): Promise<Outcome<'pruned'>> {
  const used = builds.flatMap(({ id, layers }) => [id.replace('sha256:', ''), ...layers]);
  const listed = await engine.unnamedImages(`${BUILD_LABEL}=${owner}`);
  if (!listed.ok) return listed;
  for (const id of listed.value) {
    if (!used.some((start) => id.replace('sha256:', '').startsWith(start))) await engine.removeImage(id);
  }
  return ok('pruned');
}

// Pulls and builds a preview's images without Compose, which could use root's logins and every image and cache.

import { type ComposeGrant, projectOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { imageName } from '@idunn/kernel/dockerfile';
import { stagesDirectory } from '@idunn/release';
import type { Built } from '../../build/dockerfile/engine-build.ts';
import { layerKey, layerOwner } from '../../build/dockerfile/layers.ts';
import { pruneLayers } from '../../build/dockerfile/seal-image.ts';
import type { StepContext } from '../../build/runner/confinement.ts';
import { hold, type ProjectBuild } from '../images/build.ts';
import { buildsOf, textAt } from '../images/builds.ts';
import { type EngineImage, inspectImage } from '../images/engine.ts';
import { entryOf, type ImageEntry, type ImageList } from '../images/list.ts';
import { imageSource } from '../images/source.ts';
import { withDeclaredArgs } from '../images/stage.ts';
import { unescaped } from '../model.ts';
import { undeclaredDataPath } from '../redis/volume.ts';
import { buildConfined, type PreviewBuild } from './build.ts';
import { previewUser } from './confine.ts';
import { noImage, obtainForPreview } from './pull.ts';
import { withUserLayer } from './user-layer.ts';

export async function makePreviewImages(
  projectBuild: ProjectBuild,
  site: StepContext<ComposeGrant>,
): Promise<Outcome<ImageList>> {
  if (site.grant.preview === undefined || site.request.previewOf === undefined)
    throw new TypeError('the build of a preview is confined');
  const work: PreviewBuild = { ...projectBuild, ...site.grant.preview, site };
  const { context, target, loaded, tree, project } = work;
  const stages = stagesDirectory(context.directories.cache);
  const owner = layerOwner(stages, target);
  // Create the target's key now, because a removal cleans up layers only for the targets that have one.
  await layerKey(stages, target);

  const builds = buildsOf(loaded.model);
  const images = new Map<string, ImageEntry>();
  for (const [service, definition] of Object.entries(loaded.model.services)) {
    if (builds.some(({ services }) => services.includes(service))) continue;
    const name = textAt(definition, 'image') ?? '';
    const wanted = { name, policy: textAt(definition, 'pull_policy') };
    const parsed = imageName(imageSource(project, wanted, undefined).name);
    const base = parsed === null ? noImage(name) : await obtainForPreview(work, parsed, work.privateImages);
    const image = base.ok ? await finishImage(work, base.value.pinned, [service], owner) : base;
    if (!image.ok) return image;
    images.set(service, entryOf(image.value, { name, pulledAs: null }));
  }

  const builtImages: Built[] = [];
  for (const build of builds) {
    const isLoneDockerfile = projectOf(project.launch)?.dockerfile !== undefined;
    const section = isLoneDockerfile ? await withDeclaredArgs(tree, build.section, loaded.variables) : build.section;
    const built = await buildConfined(work, { ...build, section });
    if (!built.ok) return built;
    builtImages.push(built.value);
    const image = await finishImage(work, built.value.id, build.services, owner);
    if (!image.ok) return image;
    for (const service of build.services) images.set(service, entryOf(image.value, { name: null, pulledAs: null }));
  }
  await pruneLayers(context.engine, owner, builtImages);
  return ok(Object.fromEntries(images));
}

/** Adds the layer for the preview's user if one is needed, and tags the resulting image so that Docker keeps it. */
async function finishImage(
  work: PreviewBuild,
  reference: string,
  services: readonly string[],
  owner: string,
): Promise<Outcome<EngineImage>> {
  const [user, image] = await Promise.all([
    previewUser(work.context, work.project.launch),
    requireImage(work, reference),
  ]);
  if (!user.ok) return user;
  if (!image.ok) return image;
  if (user.value === null) return hold(work, image.value);
  const definitions = services.map((service) => work.loaded.model.services[service] ?? {});
  const volumes = definitions.flatMap(({ image: name = null, volumes: mounts = [] }) => [
    ...mounts.filter(({ type }) => type === 'volume').map(({ target }) => unescaped(target)),
    ...[undeclaredDataPath(entryOf(image.value, { name, pulledAs: null })) ?? []].flat(),
  ]);
  work.line(`preparing ${services.join(' and ')} to run without root`);
  const name = await withUserLayer(work, image.value, { user: user.value, volumes, owner });
  const opened = name.ok ? await requireImage(work, name.value) : name;
  return opened.ok ? hold(work, opened.value) : opened;
}

async function requireImage({ context }: PreviewBuild, reference: string): Promise<Outcome<EngineImage>> {
  const inspected = await inspectImage(context.engine, reference);
  if (!inspected.ok) return inspected;
  return inspected.value === null ? noImage(reference) : ok(inspected.value);
}

// Pulls and builds the images of a Compose project.

import { availableParallelism, totalmem } from 'node:os';
import { join } from 'node:path';
import { projectOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ProjectStep } from '@idunn/release';
import { placePrivate } from '@idunn/system/files';
import { asClone, type ContextUse } from '../../build/dockerfile/clone.ts';
import { escaped, unescaped } from '../model.ts';
import { awaitedContainers, oldImage } from '../move/survey.ts';
import type { LoadedProject } from '../ports.ts';
import {
  buildsAtOnce,
  buildsOf,
  inOrder,
  type OrderedBuild,
  type ProjectImageBuild,
  serviceFor,
  textAt,
  withBases,
} from './builds.ts';
import { callCompose, type ImageWork, inPrivate } from './call.ts';
import { type EngineImage, inspectImage, removeImage, runsAlike, tagImage } from './engine.ts';
import { entryOf, type ImageEntry, type ImageList, readImageList, registryDigest } from './list.ts';
import { builtName, heldName, repositoryOf } from './names.ts';
import { argsOf } from './promoted.ts';
import { obtainImage } from './pull.ts';
import { imageSource } from './source.ts';
import { contextsOf, readFacts, stagedPath, stagedSection, withDeclaredArgs } from './stage.ts';

export interface ProjectBuild extends ImageWork {
  readonly project: ProjectStep;
  readonly loaded: LoadedProject;
  /** The real path of the staged tree. */
  readonly tree: string;
  /** Builds without Docker's cache, and looks for newer images. */
  readonly clearsCache: boolean;
}

type Images = Map<string, ImageEntry>;

/** Pulls and builds the image of every service. Pulls come first, because a wrong name should not cost a build. */
export async function makeImages(work: ProjectBuild): Promise<Outcome<ImageList>> {
  const images: Images = new Map();
  const builds = buildsOf(work.loaded.model);
  const pulled = await pullOthers(work, builds, images);
  if (!pulled.ok) return pulled;
  const built = builds.length === 0 ? pulled : await buildAll(work, builds, images);
  return built.ok ? ok(Object.fromEntries([...images].sort(([left], [right]) => (left < right ? -1 : 1)))) : built;
}

async function pullOthers(
  work: ProjectBuild,
  builds: readonly ProjectImageBuild[],
  images: Images,
): Promise<Outcome<'done'>> {
  const { served } = work.project;
  const liveImages = served && (await readImageList(work.context, served.release));
  const obtained = new Map<string, ImageEntry>();
  const takeOver = projectOf(work.project.launch)?.takeOver;
  const awaited = work.clearsCache ? [] : await awaitedContainers(work.context, { target: work.target, takeOver });
  for (const [service, definition] of Object.entries(work.loaded.model.services)) {
    const [name, platform, policy] = ['image', 'platform', 'pull_policy'].map((key) => textAt(definition, key));
    if (name === undefined || builds.some(({ services }) => services.includes(service))) continue;
    const old = await oldImage(work.context, awaited, { service, name });
    const source = imageSource(work.project, { name, platform, policy }, liveImages?.[service]);
    const key = JSON.stringify([name, source, old?.Id]);
    let entry = obtained.get(key);
    if (entry === undefined) {
      const image = old ? ok(old) : await obtainImage(work, source, work.clearsCache);
      if (!image.ok && source.name !== name && image.refusal.code === 'image-unavailable') {
        const newest = `If the registry has deleted it, add --no-cache to idunn up, which takes the newest ${name}.`;
        return refused({ ...image.refusal, remedy: `${image.refusal.remedy} ${newest}` });
      }
      if (!image.ok) return image;
      const held = await hold(work, image.value);
      if (!held.ok) return held;
      const pulledAs = policy === 'never' ? null : registryDigest(source.name, image.value);
      entry = entryOf(image.value, { name, pulledAs, ...(platform !== undefined && { platform }) });
    }
    obtained.set(key, entry);
    images.set(service, entry);
  }
  return ok('done');
}

async function buildAll(
  work: ProjectBuild,
  builds: readonly ProjectImageBuild[],
  images: Images,
): Promise<Outcome<'done'>> {
  const { tree, project, loaded } = work;
  const ordered: OrderedBuild[] = [];
  const uses: ContextUse[] = [];
  const isLone = projectOf(project.launch)?.dockerfile !== undefined;
  for (const written of builds) {
    const section = isLone ? await withDeclaredArgs(tree, written.section, loaded.variables) : written.section;
    const build = { ...written, section };
    const facts = await readFacts(tree, build.section);
    if (work.clearsCache) await renewBases(work, facts.images);
    ordered.push({ ...withBases(loaded.model, build, facts), section: stagedSection(tree, build.section) });
    uses.push(...contextsOf(build.section, facts));
  }
  const groups = inOrder(ordered, buildsAtOnce(availableParallelism(), totalmem()));
  if (!groups.ok) return groups;
  const clone = { tree, history: project, uses, uploads: loaded.uploads };
  return asClone(clone, work.signal, async () => {
    for (const group of groups.value) {
      const built = await inPrivate(work, 'build', (directory) => buildGroup(work, directory, group, images));
      if (!built.ok) return built;
    }
    return ok('done');
  });
}

/**
 * Pulls newer versions of the base images that Docker already has. BuildKit prefers those local images to the registry.
 * Its own `--pull` would leave the local tag on the old image, so the next build would use the old image again.
 */
async function renewBases(work: ProjectBuild, names: readonly string[]): Promise<void> {
  for (const name of new Set(names)) {
    const had = await inspectImage(work.context.engine, name);
    if (had.ok && had.value !== null) await obtainImage(work, { name }, true);
  }
}

async function buildGroup(
  work: ProjectBuild,
  directory: string,
  group: readonly OrderedBuild[],
  images: Images,
): Promise<Outcome<'done'>> {
  const { context, target, clearsCache } = work;
  const repository = repositoryOf(context, target);
  const names = group.map(({ services }) => services[0]).join(' and ');
  const lacking = group.flatMap(({ bases }) => Object.values(bases)).find((service) => !images.has(service));
  if (lacking !== undefined) {
    const reason = `The build of ${names} needs the image of ${lacking}, which is no service of the chosen profiles.`;
    return refused(refusal('compose-invalid', reason));
  }
  const imageOf = (service: string): string => heldName(repository, images.get(service)?.id ?? 'sha256:');
  const nameOf = ({ services }: ProjectImageBuild): string => builtName(repository, services[0]);
  const before = await Promise.all(group.map((build) => inspectImage(context.engine, nameOf(build))));
  const services = group.map((build) => [
    build.services[0],
    serviceFor(build, { image: nameOf(build), imageOf, clearsCache }),
  ]);
  const model = { services: Object.fromEntries(services), secrets: await secretsOf(work, directory, group) };
  const built = await callCompose(work, directory, model, 'build');
  if (!built.ok && built.refusal.code !== 'image-unavailable') return built;
  if (!built.ok) return refused(refusal('step-failed', `The build of ${names} failed: ${built.refusal.reason}.`));
  for (const [at, build] of group.entries()) {
    const image = await takeBuilt(work, nameOf(build), before[at]?.ok ? before[at].value : null);
    if (!image.ok) return image;
    const entry = entryOf(image.value, { name: null, pulledAs: null, ...argsOf(build.section) });
    for (const service of build.services) images.set(service, entry);
  }
  return ok('done');
}

/** Keeps the earlier image if the new one differs only in its id, because a new id replaces the container. */
async function takeBuilt(work: ImageWork, name: string, before: EngineImage | null): Promise<Outcome<EngineImage>> {
  const { engine } = work.context;
  const now = await inspectImage(engine, name);
  if (!now.ok) return now;
  if (now.value === null)
    return refused(refusal('image-unavailable', `The build left no image ${name} in the engine.`));
  const isRedundant = before !== null && before.Id !== now.value.Id && runsAlike(before, now.value);
  if (!isRedundant || !(await tagImage(engine, before.Id, name)).ok) return hold(work, now.value);
  if (now.value.RepoTags.length === 1) await removeImage(engine, now.value.Id);
  return hold(work, before);
}

export async function hold({ context, target }: ImageWork, image: EngineImage): Promise<Outcome<EngineImage>> {
  const name = heldName(repositoryOf(context, target), image.Id);
  const tagged = image.RepoTags.includes(name) ? ok(null) : await tagImage(context.engine, image.Id, name);
  return tagged.ok ? ok(image) : tagged;
}

/** The secrets that these builds mount. Each is passed as a file, so that no project variable can affect Compose. */
async function secretsOf(
  { loaded, tree }: ProjectBuild,
  directory: string,
  group: readonly ProjectImageBuild[],
): Promise<object> {
  const names = new Set(group.flatMap(({ section }) => section.secrets ?? []).map(({ source }) => source));
  const secrets = new Map<string, object>();
  for (const name of names) {
    const secret = loaded.model.secrets?.[name] ?? {};
    const [variable, file] = [secret.environment, join(directory, `secret-${secrets.size}`)];
    if (typeof variable === 'string') await placePrivate(file, loaded.variables[unescaped(variable)] ?? '');
    if (typeof variable === 'string') secrets.set(name, { file: escaped(file) });
    else secrets.set(name, secret.file === undefined ? secret : { file: stagedPath(tree, secret.file) });
  }
  return Object.fromEntries(secrets);
}

// Pulls and builds the images of a Compose project.

import { availableParallelism, totalmem } from 'node:os';
import { join } from 'node:path';
import { projectOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import { SNAPSHOT_IMAGES } from '@idunn/stores';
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
  serviceWithImage,
  textAt,
  withBases,
} from './builds.ts';
import { callCompose, type ImageWork, inPrivate } from './call.ts';
import { copiedUploads } from './copied.ts';
import { type EngineImage, inspectImage, removeImage, runsAlike, tagImage } from './engine.ts';
import { furtherImagesOf, furtherKey } from './further.ts';
import { entryOf, type ImageEntry, type ImageList, readImageList } from './list.ts';
import { findImage, type NamedImageWork } from './named.ts';
import { builtName, heldName, repositoryOf } from './names.ts';
import { loadBuiltImage } from './offsite.ts';
import { argsOf } from './promoted.ts';
import { obtainImage, type WantedImage } from './pull.ts';
import { hasNoRegistry, originOf } from './registry.ts';
import { imageSource } from './source.ts';
import { contextsOf, readFacts, stagedPath, stagedSection, withDeclaredArgs } from './stage.ts';

export interface ProjectBuild extends NamedImageWork {
  readonly loaded: LoadedProject;
  /** The real path of the staged tree. */
  readonly tree: string;
}

type Images = Map<string, ImageEntry>;

/** Pulls and builds the image of every service. Pulls come first, because a wrong name should not cost a build. */
export async function makeImages(work: ProjectBuild): Promise<Outcome<ImageList>> {
  const images: Images = new Map();
  const { model } = work.loaded;
  const builds = buildsOf(model);
  const further = Object.values(model.services).flatMap((service) =>
    furtherImagesOf(service).map((name) => ({ name, ownedBy: serviceWithImage(model, name) })),
  );
  const wanted = new Map<string, WantedImage>();
  for (const [service, definition] of Object.entries(model.services)) {
    const [name, platform, policy] = ['image', 'platform', 'pull_policy'].map((key) => textAt(definition, key));
    const isBuilt = builds.some(({ services }) => services.includes(service));
    if (name !== undefined && !isBuilt) wanted.set(service, { name, platform, policy });
  }
  for (const { name, ownedBy } of further) if (ownedBy === undefined) wanted.set(furtherKey(name), { name });

  const pulled = await pullAll(work, wanted, images);
  if (!pulled.ok) return pulled;
  const isDone = builds.length === 0 || (await takeRestored(work, builds, images));
  const built = isDone ? pulled : await buildAll(work, builds, images);
  if (!built.ok) return built;
  for (const { name, ownedBy } of further) {
    const entry = ownedBy === undefined ? undefined : images.get(ownedBy);
    if (entry !== undefined) images.set(furtherKey(name), entry);
  }
  return ok(Object.fromEntries([...images].sort(([left], [right]) => (left < right ? -1 : 1))));
}

async function pullAll(
  work: ProjectBuild,
  all: ReadonlyMap<string, WantedImage>,
  images: Images,
): Promise<Outcome<'done'>> {
  const { context, project, signal } = work;
  const liveImages = project.served && (await readImageList(context, project.served.release));
  const obtained = new Map<string, ImageEntry>();
  const takeOver = projectOf(project.launch)?.takeOver;
  const awaited = work.clearsCache ? [] : await awaitedContainers(context, { target: work.target, takeOver });
  for (const [service, wanted] of all) {
    const { name, platform, policy } = wanted;
    const [old, live] = [await oldImage(context, awaited, { service, name }), liveImages?.[service]];
    const key = JSON.stringify([name, imageSource(project, wanted, live), old?.Id]);
    let entry = obtained.get(key);
    if (entry === undefined) {
      const found = old
        ? ok({ image: old, pulledAs: policy === 'never' ? null : await originOf(context, name, old, signal) })
        : await findImage(work, wanted, live);
      if (!found.ok) return found;
      const { image, pulledAs } = found.value;
      const held = await hold(work, image);
      if (!held.ok) return held;
      entry = entryOf(image, { name, pulledAs, ...(platform !== undefined && { platform }) });
      if (work.isPublic) entry = { ...entry, isPublic: true };
      if (hasNoRegistry(context, entry)) work.line(`No registry is known to have ${name}, so Idunn keeps a copy.`);
    }
    obtained.set(key, entry);
    images.set(service, entry);
  }
  return ok('done');
}

/** Takes the images that a restore from the bucket has brought. Returns false unless that replaces every build. */
async function takeRestored(
  work: ProjectBuild,
  builds: readonly ProjectImageBuild[],
  images: Images,
): Promise<boolean> {
  const { tree, loaded, clearsCache } = work;
  const { stateRoot: root, commit } = work.project;
  if (root === undefined || commit === undefined || clearsCache || !isThere(join(root, SNAPSHOT_IMAGES))) return false;
  const restored: Images = new Map();
  for (const build of builds) {
    const [service] = build.services;
    const uploads = await copiedUploads(tree, build.section, loaded.uploads);
    const args = argsOf(await declaredSection(work, build));
    const image = await loadBuiltImage(work, { root, commit }, { service, ...args, uploads });
    const held = image?.ok ? await hold(work, image.value) : image;
    if (held?.ok === false) work.line(`${held.refusal.reason} Idunn builds it instead.`);
    if (!held?.ok) return false;
    const entry = entryOf(held.value, { name: null, pulledAs: null, ...args });
    for (const name of build.services) restored.set(name, entry);
  }
  for (const [service, entry] of restored) images.set(service, entry);
  for (const build of builds) await recordSecrets(work, build, images);
  work.line(`Idunn uses the backup’s images of ${[...restored.keys()].join(', ')}, and builds nothing.`);
  return true;
}

/** A lone Dockerfile gets the variables that it declares as arguments. */
async function declaredSection({ tree, project, loaded }: ProjectBuild, { section }: ProjectImageBuild) {
  const isLone = projectOf(project.launch)?.dockerfile !== undefined;
  return isLone ? withDeclaredArgs(tree, section, loaded.variables) : section;
}

async function buildAll(
  work: ProjectBuild,
  builds: readonly ProjectImageBuild[],
  images: Images,
): Promise<Outcome<'done'>> {
  const { tree, project, loaded } = work;
  const ordered: OrderedBuild[] = [];
  const uses: ContextUse[] = [];
  for (const written of builds) {
    const build = { ...written, section: await declaredSection(work, written) };
    const facts = await readFacts(tree, build.section);
    if (work.clearsCache) await renewBases(work, facts.images);
    ordered.push({ ...withBases(loaded.model, build, facts), section: stagedSection(tree, build.section) });
    uses.push(...contextsOf(build.section, facts));
  }
  const groups = inOrder(ordered, buildsAtOnce(availableParallelism(), totalmem()));
  if (!groups.ok) return groups;
  const clone = { tree, history: project, uses, uploads: loaded.uploads, modes: loaded.modes };
  return asClone(clone, work.signal, async () => {
    for (const group of groups.value) {
      const built = await inPrivate(work, 'build', (directory) => buildGroup(work, directory, group, images));
      if (!built.ok) return built;
    }
    for (const build of builds) await recordSecrets(work, build, images);
    return ok('done');
  });
}

/** Notes which secrets an image may hold. A promotion compares its files with production's, and a push refuses it. */
async function recordSecrets(work: ProjectBuild, build: ProjectImageBuild, images: Images): Promise<void> {
  const { tree, loaded } = work;
  const uploads = await copiedUploads(tree, build.section, loaded.uploads);
  const { args = {} } = await declaredSection(work, build);
  const holdsSecret = (value: string): boolean => loaded.redact(value) !== value;
  const secretArgs = Object.keys(args).filter((name) => holdsSecret(unescaped(args[name] ?? '')));
  const recorded = { ...(Object.keys(uploads).length > 0 && { uploads }), secretArgs };
  for (const service of build.services) {
    const entry = images.get(service);
    if (entry !== undefined) images.set(service, { ...entry, ...recorded });
  }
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

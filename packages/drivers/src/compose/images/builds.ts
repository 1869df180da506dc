// Decides which builds a project has, in which order, and what Compose is told about each.
import { type Digest, digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { imageName } from '@idunn/kernel/dockerfile';
import { z } from 'zod';
import type { DockerfileFacts } from '../../build/dockerfile/facts.ts';
import { type ComposeModel, type ModelService, unescaped } from '../model.ts';

const IMAGE_CONTEXT = 'docker-image://';
const SERVICE_CONTEXT = 'service:';
/** The cores and memory that each parallel build needs. One build can take all the memory of a small machine. */
const FOR_ONE_BUILD = { cores: 2, memoryBytes: 4 * 1_024 ** 3 } as const;

const sectionSchema = z.looseObject({
  context: z.string().default('.'),
  dockerfile: z.string().optional(),
  dockerfile_inline: z.string().optional(),
  target: z.string().optional(),
  args: z.record(z.string(), z.string().nullable()).optional(),
  additional_contexts: z.record(z.string(), z.string()).optional(),
  secrets: z.array(z.looseObject({ source: z.string() })).optional(),
});

/** A service's `build`. Its texts are escaped, as in the model. */
export type BuildSection = z.infer<typeof sectionSchema>;

export interface ProjectImageBuild {
  /** The services that run its image. The first gives the build its name. */
  readonly services: readonly [string, ...string[]];
  readonly section: BuildSection;
  readonly platform: string | undefined;
}

export interface OrderedBuild extends ProjectImageBuild {
  /** The named contexts that are another service's image, each with that service. */
  readonly bases: Readonly<Record<string, string>>;
}

export const textAt = (service: ModelService, key: string): string | undefined =>
  typeof service[key] === 'string' ? unescaped(service[key]) : undefined;

const referenceOf = (name: string | undefined): string | undefined => name && imageName(name)?.reference;

/** Finds the service that builds the image `reference`, which the service `user` refers to. */
function builderOf(
  { name: project, services }: ComposeModel,
  reference: string | undefined,
  user: string,
): string | undefined {
  if (reference === undefined) return undefined;
  const awaited = Object.keys(services[user]?.depends_on ?? {});
  const builds = ([name, service]: [string, ModelService]): boolean => {
    if (service.build === undefined || name === user) return false;
    const tags = z.array(z.string()).catch([]).parse(service.build['tags']);
    const own = service.image === undefined ? [`${project}-${name}`, `${project}_${name}`] : [service.image];
    if ([...own, ...tags].some((one) => referenceOf(unescaped(one)) === reference)) return true;
    // Without `name` and `image`, Compose names an image after the clone's directory. Idunn does not know that
    // directory, so it matches the name's suffix against the services that `user` depends on.
    const isLocal = service.image === undefined && reference.startsWith('docker.io/library/');
    return isLocal && awaited.includes(name) && ['-', '_'].some((sign) => reference.endsWith(`${sign}${name}:latest`));
  };
  return Object.entries(services).find(builds)?.[0];
}

/** Lists a project's builds. Services share a build if they have the same `build` section, or name its image. */
export function buildsOf(model: ComposeModel): readonly ProjectImageBuild[] {
  const byKey = new Map<Digest, ProjectImageBuild & { readonly services: [string, ...string[]] }>();
  const services = Object.entries(model.services).toSorted(([left], [right]) => (left < right ? -1 : 1));
  for (const [name, service] of services) {
    if (service.build === undefined) continue;
    // Drop the build's own tags, which could replace another project's image. Only this machine's platform is needed.
    const { tags: _tags, platforms: _platforms, provenance: _provenance, sbom: _sbom, ...rest } = service.build;
    const [section, platform] = [sectionSchema.parse(rest), textAt(service, 'platform')];
    const key = digestBytes(JSON.stringify([section, platform]));
    if (byKey.get(key)?.services.push(name) === undefined) byKey.set(key, { services: [name], section, platform });
  }
  const builds = [...byKey.values()];
  for (const [name, service] of services) {
    const builder = service.build === undefined && builderOf(model, referenceOf(textAt(service, 'image')), name);
    if (builder) builds.find((one) => one.services.includes(builder))?.services.push(name);
  }
  return builds;
}

/**
 * Finds the images of other services that a build uses. Docker does not have them under the compose file's names, so
 * each is passed as a named context.
 */
export function withBases(model: ComposeModel, build: ProjectImageBuild, { images }: DockerfileFacts): OrderedBuild {
  const contexts = Object.entries(build.section.additional_contexts ?? {});
  const builder = (reference: string | undefined): string | undefined =>
    build.services.map((user) => builderOf(model, reference, user)).find((one) => one !== undefined);
  const named = contexts.map(([name, value]) => {
    if (value.startsWith(SERVICE_CONTEXT)) return [name, value.slice(SERVICE_CONTEXT.length)];
    return [
      name,
      value.startsWith(IMAGE_CONTEXT) ? builder(referenceOf(value.slice(IMAGE_CONTEXT.length))) : undefined,
    ];
  });
  const implied = images
    .filter((reference) => contexts.every(([name]) => referenceOf(name) !== reference))
    .map((reference) => [
      reference.replace(/^docker\.io\/(?:library\/)?/, '').replace(/:latest$/, ''),
      builder(reference),
    ]);
  const bases = [...named, ...implied].filter(
    ([, service]) => service !== undefined && !build.services.includes(service),
  );
  return { ...build, bases: Object.fromEntries(bases) };
}

export const buildsAtOnce = (cores: number, memoryBytes: number): number =>
  Math.max(1, Math.floor(Math.min(cores / FOR_ONE_BUILD.cores, memoryBytes / FOR_ONE_BUILD.memoryBytes)));

/** Orders the builds into groups of at most `atOnce`. A build depends only on images from earlier groups. */
export function inOrder(
  builds: readonly OrderedBuild[],
  atOnce: number,
): Outcome<readonly (readonly OrderedBuild[])[]> {
  const groups: OrderedBuild[][] = [];
  let left = builds;
  while (left.length > 0) {
    const unbuilt = new Set(left.flatMap(({ services }) => services));
    const group = left.filter(({ bases }) => !Object.values(bases).some((one) => unbuilt.has(one))).slice(0, atOnce);
    if (group.length === 0) {
      const names = left.map(({ services }) => services[0]).join(', ');
      return refused(refusal('compose-invalid', `The builds of ${names} need each other’s images.`));
    }
    groups.push(group);
    left = left.filter((one) => !group.includes(one));
  }
  return ok(groups);
}

export interface BuildOrders {
  /** The name that the build gets in Docker. */
  readonly image: string;
  /** Docker's name for the image of another service. */
  readonly imageOf: (service: string) => string;
  readonly clearsCache: boolean;
}

/** A service that holds only what Compose needs for this build. */
export function serviceFor(
  { section, platform, bases }: OrderedBuild,
  { image, imageOf, clearsCache }: BuildOrders,
): object {
  const own = Object.entries(bases).map(([name, service]) => [name, IMAGE_CONTEXT + imageOf(service)]);
  const build = {
    ...section,
    ...(own.length > 0 && { additional_contexts: { ...section.additional_contexts, ...Object.fromEntries(own) } }),
    ...(clearsCache && { no_cache: true }),
    // Do not pull, because no registry has the image that another service builds.
    ...(own.length > 0 && { pull: false }),
    ...(platform !== undefined && { platforms: [platform] }),
  };
  return { image, platform, build };
}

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
  /** The services that run the built image. The build is named after the first. */
  readonly services: readonly [string, ...string[]];
  readonly section: BuildSection;
  readonly platform: string | undefined;
}

export interface OrderedBuild extends ProjectImageBuild {
  /** Maps each named build context that is another service's image to that service. */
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
  const dependencies = Object.keys(services[user]?.depends_on ?? {});
  const buildsTheImage = ([name, service]: [string, ModelService]): boolean => {
    if (service.build === undefined || name === user) return false;
    const tags = z.array(z.string()).catch([]).parse(service.build['tags']);
    const imageNames = service.image === undefined ? [`${project}-${name}`, `${project}_${name}`] : [service.image];
    if ([...imageNames, ...tags].some((image) => referenceOf(unescaped(image)) === reference)) return true;
    // Without `name` and `image`, Compose names an image after the clone's directory. Idunn does not know that
    // directory, so it matches the name's suffix against the services that `user` depends on.
    const isLocal = service.image === undefined && reference.startsWith('docker.io/library/');
    return (
      isLocal &&
      dependencies.includes(name) &&
      ['-', '_'].some((separator) => reference.endsWith(`${separator}${name}:latest`))
    );
  };
  return Object.entries(services).find(buildsTheImage)?.[0];
}

/** The service that builds the image of a mount or a hook. Compose accepts that service's name too. */
export const serviceWithImage = (model: ComposeModel, name: string): string | undefined =>
  model.services[name]?.build === undefined ? builderOf(model, referenceOf(name), '') : name;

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
    // Add the service to an identical build if there is one. Otherwise it gets a new build.
    if (byKey.get(key)?.services.push(name) === undefined) byKey.set(key, { services: [name], section, platform });
  }

  const builds = [...byKey.values()];
  for (const [name, service] of services) {
    const builder = service.build === undefined && builderOf(model, referenceOf(textAt(service, 'image')), name);
    if (builder) builds.find((build) => build.services.includes(builder))?.services.push(name);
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
    build.services.map((user) => builderOf(model, reference, user)).find((service) => service !== undefined);
  const declaredBases = contexts.map(([name, value]) => {
    if (value.startsWith(SERVICE_CONTEXT)) return [name, value.slice(SERVICE_CONTEXT.length)];
    return [
      name,
      value.startsWith(IMAGE_CONTEXT) ? builder(referenceOf(value.slice(IMAGE_CONTEXT.length))) : undefined,
    ];
  });
  const impliedBases = images
    .filter((reference) => contexts.every(([name]) => referenceOf(name) !== reference))
    .map((reference) => [
      reference.replace(/^docker\.io\/(?:library\/)?/, '').replace(/:latest$/, ''),
      builder(reference),
    ]);
  const bases = [...declaredBases, ...impliedBases].filter(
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
  let remaining = builds;
  while (remaining.length > 0) {
    const unbuilt = new Set(remaining.flatMap(({ services }) => services));
    const group = remaining
      .filter(({ bases }) => !Object.values(bases).some((base) => unbuilt.has(base)))
      .slice(0, atOnce);
    if (group.length === 0) {
      const names = remaining.map(({ services }) => services[0]).join(', ');
      return refused(refusal('compose-invalid', `The builds of ${names} need each other’s images.`));
    }
    groups.push(group);
    remaining = remaining.filter((build) => !group.includes(build));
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
  const baseContexts = Object.entries(bases).map(([name, service]) => [name, IMAGE_CONTEXT + imageOf(service)]);
  const build = {
    ...section,
    ...(baseContexts.length > 0 && {
      additional_contexts: { ...section.additional_contexts, ...Object.fromEntries(baseContexts) },
    }),
    ...(clearsCache && { no_cache: true }),
    // Do not pull, because no registry has the image that another service builds.
    ...(baseContexts.length > 0 && { pull: false }),
    ...(platform !== undefined && { platforms: [platform] }),
  };
  return { image, platform, build };
}

import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type Dockerfile, type ImageName, imageName, isOfRegistries, originsOf } from '@idunn/kernel/dockerfile';
import type { ContainerEngine } from '../../runtime/containers/engine.ts';
import { variablesOf } from '../../runtime/containers/spec.ts';
import { isPlainTrigger } from './flags.ts';

/** An image that a Dockerfile names, as its registry has it. */
export interface BaseImage {
  /** `REPOSITORY@sha256:…` */
  readonly pinned: string;
  readonly environment: ReadonlyMap<string, string>;
  readonly shell: readonly string[] | undefined;
}

/** The repository prefixes under which the container engine stores every target's builds and releases. */
export const RELEASES = ['localhost/idunn', 'localhost/idunn-build', 'localhost/idunn-compose'];
/** Docker's own syntax. Any other frontend could use images that the binding does not grant. */
export const FRONTENDS: readonly string[] = ['docker.io/docker/dockerfile', 'docker.io/docker/dockerfile-upstream'];

/**
 * I11: returns every image that the build uses. If one is not granted, the refusal gives the binding line that would
 * grant it.
 */
export function grantedImages(
  dockerfile: Dockerfile,
  file: string,
  registries: readonly string[],
): Outcome<readonly ImageName[]> {
  const imageOrigins = originsOf(dockerfile).filter((origin) => origin.kind === 'image');
  const release = imageOrigins.find(({ image }) => isOfRegistries(image, RELEASES));
  if (release !== undefined) {
    return refused(refusal('dockerfile-unusable', `${file}:${release.line}: a release is no base image.`));
  }
  const ungranted = imageOrigins.filter(({ image }) => !isOfRegistries(image, registries));
  if (ungranted.length === 0)
    return ok([...new Map(imageOrigins.map(({ image }) => [image.reference, image])).values()]);
  const uses = ungranted.map(({ image, line }) => `${file}:${line} uses ${image.reference}`).join(', and ');
  const neededRegistries = [...new Set([...registries, ...ungranted.map(({ image }) => image.registry)])];
  const remedy = `Write registries = ["${neededRegistries.join('", "')}"] under [runner.dockerfile] in the binding.`;
  return refused(refusal('dockerfile-not-granted', `${uses}. The binding grants no such registry.`, { remedy }));
}

export interface Pulling {
  /** Whether to pull a tag even if the container engine already has it. */
  readonly looksForNewer: boolean;
  /** `USER:PASSWORD` for a repository, or `null`. */
  readonly login: (repository: string) => Promise<string | null>;
  readonly signal: AbortSignal;
  readonly line: (text: string) => void;
}

/**
 * Finds or pulls a base image. A local image is used only if it was pulled from that repository, because any image can
 * be tagged with any name.
 */
export async function obtainBase(
  engine: ContainerEngine,
  { repository, reference }: ImageName,
  { looksForNewer, login, signal, line }: Pulling,
): Promise<Outcome<BaseImage>> {
  const findPulled = async () => {
    const inspected = await engine.image(reference);
    const digests = (inspected.ok && inspected.value?.RepoDigests) || [];
    const pulled = digests.map(imageName).find((name) => name?.repository === repository);
    return inspected.ok && inspected.value && pulled ? { image: inspected.value, pinned: pulled.reference } : null;
  };

  const isPinned = reference.includes('@');
  let localImage = await findPulled();
  let failure: string | null = null;
  if (localImage === null || (looksForNewer && !isPinned)) {
    line(`pulling ${reference}`);
    const credentials = await login(repository);
    failure = await engine.pull(reference, signal, credentials);
    // Retry without the login, because a registry refuses an expired login even for a public image.
    if (failure !== null && credentials !== null && (await engine.pull(reference, signal)) === null) failure = null;
    localImage = await findPulled();
  }

  if (localImage === null) {
    const remedy =
      'Check the name. For a private image, run docker login on the server as the daemon’s user. ' +
      `For a preview or a tenant, also pull ${reference} there.`;
    const reason = `The image ${reference} cannot be pulled: ${failure ?? 'the engine did not get it'}`;
    return refused(refusal('image-unavailable', reason, { remedy }));
  }
  if (failure !== null) line(`${reference} cannot be pulled now, so the copy from an earlier pull is used: ${failure}`);

  const { Config } = localImage.image;
  const trigger = Config.OnBuild?.find((text) => !isPlainTrigger(text));
  if (trigger !== undefined) {
    return refused(refusal('dockerfile-unusable', `${reference} has ONBUILD ${trigger}, which is not supported.`));
  }
  const environment = new Map(Object.entries(variablesOf(localImage.image)));
  return ok({ pinned: isPinned ? reference : localImage.pinned, environment, shell: Config.Shell ?? undefined });
}

/**
 * Returns the pinned image for `# syntax=docker/dockerfile`. On `null`, BuildKit uses its built-in frontend, which
 * suits most files.
 */
export async function obtainFrontend(
  engine: ContainerEngine,
  { syntax }: Dockerfile,
  registries: readonly string[],
  pulling: Pulling,
): Promise<string | null> {
  const name = syntax === null ? null : imageName(syntax);
  if (name === null || !isOfRegistries(name, FRONTENDS)) return null;
  const obtained = isOfRegistries(name, registries) ? await obtainBase(engine, name, pulling) : null;
  if (obtained?.ok) return obtained.value.pinned;
  const why = obtained?.refusal.reason ?? `The binding’s registries lack "${name.repository}".`;
  pulling.line(`Docker’s built-in syntax is used in place of ${syntax}. ${why}`);
  return null;
}

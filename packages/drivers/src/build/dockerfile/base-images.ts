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

/** The repository prefix under which the container engine stores every target's releases. */
const RELEASES = 'localhost/idunn';

/**
 * I11: returns every image that the build uses. If one is not granted, the refusal gives the binding line that would
 * grant it.
 */
export function grantedImages(
  dockerfile: Dockerfile,
  file: string,
  registries: readonly string[],
): Outcome<readonly ImageName[]> {
  const named = originsOf(dockerfile).filter((origin) => origin.kind === 'image');
  const release = named.find(({ image }) => isOfRegistries(image, [RELEASES]));
  if (release !== undefined) {
    return refused(refusal('dockerfile-unusable', `${file}:${release.line}: a release is no base image.`));
  }
  const barred = named.filter(({ image }) => !isOfRegistries(image, registries));
  if (barred.length === 0) return ok([...new Map(named.map(({ image }) => [image.reference, image])).values()]);
  const uses = barred.map(({ image, line }) => `${file}:${line} uses ${image.reference}`).join(', and ');
  const wanted = [...new Set([...registries, ...barred.map(({ image }) => image.registry)])];
  const remedy = `Write registries = ["${wanted.join('", "')}"] under [runner.dockerfile] in the binding.`;
  return refused(refusal('dockerfile-not-granted', `${uses}. The binding grants no such registry.`, { remedy }));
}

/**
 * Pulls a tag on every build, because anyone may have created the engine's local image of that name. If the pull fails,
 * the local image is used only if it was pulled from that repository before, e.g. by an operator with a password.
 */
export async function pullBase(
  engine: ContainerEngine,
  { repository, reference }: ImageName,
  signal: AbortSignal,
  say: (line: string) => void,
): Promise<Outcome<BaseImage>> {
  const find = async () => {
    const had = await engine.image(reference);
    const digests = (had.ok && had.value?.RepoDigests) || [];
    const pulled = digests.map(imageName).find((name) => name?.repository === repository);
    return had.ok && had.value && pulled ? { image: had.value, pinned: pulled.reference } : null;
  };
  const isPinned = reference.includes('@');
  const failure = isPinned && (await find()) !== null ? null : await engine.pull(reference, signal);
  const found = await find();
  if (found === null) {
    const remedy = `Check the name. If the registry needs a password, log in and pull ${reference} yourself.`;
    const reason = `The image ${reference} cannot be pulled: ${failure ?? 'the engine did not get it'}`;
    return refused(refusal('image-unavailable', reason, { remedy }));
  }
  if (failure !== null) say(`${reference} cannot be pulled now, so the copy from an earlier pull is used: ${failure}`);
  const { Config } = found.image;
  const trigger = Config.OnBuild?.find((text) => !isPlainTrigger(text));
  if (trigger !== undefined) {
    return refused(refusal('dockerfile-unusable', `${reference} has ONBUILD ${trigger}, which is not supported.`));
  }
  const environment = new Map(Object.entries(variablesOf(found.image)));
  return ok({ pinned: isPinned ? reference : found.pinned, environment, shell: Config.Shell ?? undefined });
}

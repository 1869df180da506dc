import {
  type Binding,
  GENERATED_RECIPE,
  IMAGE_FACTS,
  IMAGE_ORIGIN,
  parseImageName,
  type SourceFacts,
} from '@idunn/config';
import { type Digest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ImagePort } from '../ports/image-port.ts';
import type { ResolvedSource } from '../ports/source-port.ts';
import { type ImageFacts, imageFactsOf } from './image-facts.ts';
import { imageRecipe } from './image-recipe.ts';
import { resolvedOf } from './source.ts';

interface ImageRequest {
  readonly binding: Binding;
  /** The binding's tag, or a digest of its repository. A digest that was planned before may be shortened. */
  readonly wanted?: string | undefined;
  /** The source that served last. */
  readonly served?: SourceFacts | undefined;
}

/** Replaces Git for a binding that names an image. The digits of the image's digest stand in for the commit. */
export async function resolveImage(
  port: ImagePort,
  request: ImageRequest,
  signal: AbortSignal,
): Promise<Outcome<ResolvedSource>> {
  const { binding, served } = request;
  const found = await findImage(port, request, signal);
  if (!found.ok) return found;
  const [commit, name] = found.value;
  const [repository, digest] = [parseImageName(name)?.repository ?? '', `sha256:${commit}`] as const;

  const { [IMAGE_FACTS]: servedJson, [GENERATED_RECIPE]: servedRecipe = '' } = served?.files ?? {};
  const servedFacts = servedJson === undefined ? null : (JSON.parse(servedJson) as ImageFacts);
  const readFacts = async (): Promise<Outcome<ImageFacts>> => {
    if (servedFacts !== null && served?.commit === commit) return ok(servedFacts);
    const opened = await port.open(binding, repository, signal);
    const config = opened.ok ? await opened.value.configOf(digest) : opened;
    return config.ok ? ok(imageFactsOf(config.value)) : config;
  };
  const facts = await readFacts();
  if (!facts.ok) return facts;

  const image = { name, pinned: `${repository}@${digest}`, facts: facts.value };
  const completed = imageRecipe(binding, image, { recipe: servedRecipe, volumes: servedFacts?.volumes ?? [] });
  if (!completed.ok) return completed;
  const { recipe, notes } = completed.value;
  const resolved = resolvedOf({ name, recipe, files: { [IMAGE_FACTS]: JSON.stringify(facts.value) } });
  return ok({
    ...resolved,
    facts: { ...resolved.facts, origin: IMAGE_ORIGIN, commit, minimumRevision: commit },
    ...(served?.commit !== commit && { warnings: notes }),
  });
}

/**
 * Finds the wanted image, and returns its digest's hex digits and its name. Only a tag needs a call to the registry.
 */
export async function findImage(
  port: ImagePort,
  { binding, wanted, served }: ImageRequest,
  signal: AbortSignal,
): Promise<Outcome<readonly [digits: string, name: string]>> {
  const { target, source } = binding;
  const parsed = parseImageName(source.image ?? '');
  if (parsed === null) throw new TypeError('an unchecked image');
  const { repository, tag } = parsed;
  const name = tag === null ? repository : `${repository}:${tag}`;
  const isTag = wanted === undefined || wanted === tag;
  const prefix = /^(?:sha256:)?([0-9a-f]{7,64})$/.exec(isTag ? (parsed.digest ?? '') : wanted)?.[1];

  // The image that serves keeps its name, so that another tag for the same digest causes no deployment.
  const servedAs = (digits: string) =>
    served?.origin === IMAGE_ORIGIN && served.commit.startsWith(digits) ? ([served.commit, served.ref] as const) : null;
  const isSameRepository = (one: string): boolean => parseImageName(one)?.repository === repository;
  const remember = (digest: Digest) => {
    const digits = digest.slice('sha256:'.length);
    port.names.keep(target, digits, name);
    const same = servedAs(digits);
    return ok(same !== null && isSameRepository(same[1]) ? same : ([digits, name] as const));
  };

  if (isTag && parsed.digest !== null) return remember(parsed.digest);
  if (isTag) {
    const opened = await port.open(binding, repository, signal);
    const digest = opened.ok ? await opened.value.digestOf(tag ?? '') : opened;
    if (digest.ok) return remember(digest.value);
    if (digest.refusal.code !== 'registry-unreachable' || served?.origin !== IMAGE_ORIGIN) return digest;
    const rerunCommand = `idunn up ${target} --ref ${served.commit.slice(0, 12)}`;
    const remedy = `Repeat the command when the registry answers. The image that ran last needs none: ${rerunCommand}`;
    return refused(refusal(digest.refusal.code, digest.refusal.reason, { remedy }));
  }

  const serving = prefix === undefined ? null : servedAs(prefix);
  if (serving !== null) return ok(serving);
  // A binding that pins a digest admits no other.
  const known = prefix === undefined ? undefined : port.names.find(target, prefix);
  const admits = (digits: string): boolean => parsed.digest === null || parsed.digest.endsWith(digits);
  if (known !== undefined && isSameRepository(known[1]) && admits(known[0])) return ok(known);
  if (prefix?.length === 64 && admits(prefix)) return ok([prefix, repository]);

  const admitted = parsed.digest ?? `${name} and the digests of its repository`;
  const reason = `The binding of ${target} admits ${admitted}, not ${wanted.slice(0, 200)}.`;
  const remedy = `Give the whole digest, or name another image: idunn up ${target} --image ${repository}:TAG`;
  return refused(refusal('ref-not-admitted', reason, { remedy }));
}

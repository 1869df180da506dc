// Looks an image up where the machine's container engine would pull it.
import { posix } from 'node:path';
import { messageOf, type Outcome, ok, refused } from '@idunn/kernel';
import type { ImageRepository } from '@idunn/release';
import { z } from 'zod';
import { call, textOf } from '../../runtime/containers/http.ts';
import { connect, type RegistryAccess, type RegistryConnection } from './connection.ts';
import { configOfImage, digestOfTag } from './read-image.ts';

/** The timeout for the container engine's answer, and for each mirror's. */
const ANSWER_MS = 20_000;
const HUB = 'docker.io';

const dockerInfo = z.object({ RegistryConfig: z.object({ Mirrors: z.array(z.string()) }) });
const podmanMirror = z.object({ Location: z.string(), Insecure: z.boolean(), PullFromMirror: z.string().optional() });
const podmanRegistry = podmanMirror.extend({
  Mirrors: z.array(podmanMirror).nullish(),
  MirrorByDigestOnly: z.boolean().optional(),
});
/** Podman lists its registries by prefix. The key `search` has a list instead, which is parsed as `null`. */
const podmanInfo = z.object({ registries: z.record(z.string(), podmanRegistry.nullable().catch(null)) });

type RegistryMirror = Pick<RegistryAccess, 'repository' | 'plain' | 'apiPath'>;

/** The mirrors of a repository in Docker's `/info` or Podman's `/libpod/info`, in the engine's order. */
export function mirrorsIn(info: unknown, repository: string): readonly RegistryMirror[] {
  // For Podman, the entry with the longest matching prefix applies.
  const [prefix, registry] =
    Object.entries(podmanInfo.safeParse(info).data?.registries ?? {})
      .filter(([key]) => `${repository}/`.startsWith(`${key}/`))
      .toSorted(([one], [other]) => other.length - one.length)[0] ?? [];
  if (prefix !== undefined && registry) {
    const mirrors = (!registry.MirrorByDigestOnly && registry.Mirrors) || [];
    return [...mirrors, ...(registry.Location === prefix ? [] : [registry])]
      .filter(({ PullFromMirror }) => PullFromMirror !== 'digest-only')
      .map(({ Location, Insecure }) => ({
        repository: Location + repository.slice(prefix.length),
        plain: Insecure ? 'allowed' : 'never',
      }));
  }

  // Docker's mirrors apply only to Docker Hub.
  const hubMirrors =
    (repository.startsWith(`${HUB}/`) && dockerInfo.safeParse(info).data?.RegistryConfig.Mirrors) || [];
  return hubMirrors
    .flatMap((text) => URL.parse(text) ?? [])
    .map(({ host, protocol, pathname }) => ({
      repository: host + repository.slice(HUB.length),
      plain: protocol === 'http:' ? 'always' : 'never',
      ...(pathname !== '/' && { apiPath: posix.join(pathname, 'v2') }),
    }));
}

/** Returns Podman's or Docker's description of itself, or `null` if neither answers. */
async function engineInfo(socket: string, signal: AbortSignal): Promise<unknown> {
  for (const path of ['/libpod/info', '/info']) {
    const info = await call<unknown>(socket, { method: 'GET', path, signal }, async (answer) =>
      JSON.parse(await textOf(answer)),
    );
    if (info.ok) return info.value;
  }
  return null;
}

/** Asks each mirror of the engine at `socket` once, and then `origin`. No mirror gets the binding's login. */
export async function throughMirrors(
  origin: ImageRepository,
  { pair: _pair, ...access }: RegistryAccess,
  socket: string,
): Promise<ImageRepository> {
  const timeoutSignal = (): AbortSignal => AbortSignal.any([access.signal, AbortSignal.timeout(ANSWER_MS)]);
  const mirrors = mirrorsIn(await engineInfo(socket, timeoutSignal()), access.repository);
  async function firstAnswer<T>(
    askMirror: (connection: RegistryConnection) => Promise<T>,
    askOrigin: () => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    let failures = '';
    for (const mirror of mirrors) {
      try {
        return ok(await askMirror(connect({ ...access, ...mirror, signal: timeoutSignal() })));
      } catch (error) {
        failures += ` The mirror ${mirror.repository} failed too: ${messageOf(error)}`;
      }
    }
    const originAnswer = await askOrigin();
    return originAnswer.ok
      ? originAnswer
      : refused({ ...originAnswer.refusal, reason: originAnswer.refusal.reason + failures });
  }
  return {
    digestOf: (tag) =>
      firstAnswer(
        (mirror) => digestOfTag(mirror, tag),
        () => origin.digestOf(tag),
      ),
    configOf: (digest) =>
      firstAnswer(
        (mirror) => configOfImage(mirror, digest),
        () => origin.configOf(digest),
      ),
  };
}

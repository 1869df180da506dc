// Looks an image up where the machine's container engine would pull it.
import { posix } from 'node:path';
import { messageOf, type Outcome, ok, refused } from '@idunn/kernel';
import type { ImageRepository } from '@idunn/release';
import { z } from 'zod';
import { call, textOf } from '../../runtime/containers/http.ts';
import { connect, type RegistryAccess, type RegistryConnection } from './connection.ts';
import { configOfImage, digestOfTag } from './read-image.ts';

/** How long the engine, and then each mirror, may delay a look-up. */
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
  const ofHub = (repository.startsWith(`${HUB}/`) && dockerInfo.safeParse(info).data?.RegistryConfig.Mirrors) || [];
  return ofHub
    .flatMap((text) => URL.parse(text) ?? [])
    .map(({ host, protocol, pathname }) => ({
      repository: host + repository.slice(HUB.length),
      plain: protocol === 'http:' ? 'always' : 'never',
      ...(pathname !== '/' && { apiPath: posix.join(pathname, 'v2') }),
    }));
}

/** `null` if no engine answers. */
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
  const soon = (): AbortSignal => AbortSignal.any([access.signal, AbortSignal.timeout(ANSWER_MS)]);
  const mirrors = mirrorsIn(await engineInfo(socket, soon()), access.repository);
  async function first<T>(
    ofMirror: (connection: RegistryConnection) => Promise<T>,
    ofOrigin: () => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    let failures = '';
    for (const mirror of mirrors) {
      try {
        return ok(await ofMirror(connect({ ...access, ...mirror, signal: soon() })));
      } catch (error) {
        failures += ` The mirror ${mirror.repository} failed too: ${messageOf(error)}`;
      }
    }
    const found = await ofOrigin();
    return found.ok ? found : refused({ ...found.refusal, reason: found.refusal.reason + failures });
  }
  return {
    digestOf: (tag) =>
      first(
        (mirror) => digestOfTag(mirror, tag),
        () => origin.digestOf(tag),
      ),
    configOf: (digest) =>
      first(
        (mirror) => configOfImage(mirror, digest),
        () => origin.configOf(digest),
      ),
  };
}

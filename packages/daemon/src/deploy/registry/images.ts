import {
  type DirectoryOwner,
  dockerConfigOf,
  type Fleet,
  IMAGE_FORM,
  parseImageName,
  registryLogin,
} from '@idunn/config';
import type { RegistryAccess } from '@idunn/drivers/registry';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { engineSocket } from '@idunn/kernel/dockerfile';
import { type ImageFacts, type ImagePort, type ImageRepository, imageFactsOf } from '@idunn/release';
import type { SecretSources } from '@idunn/system';
import type { DaemonContext } from '../../core/context.ts';

type ImageAccess = Omit<RegistryAccess, 'access'> & { readonly socket: string };

/** How this machine reaches registries: by its settings, its logins, and the mirrors of its container engine. */
export const machineAccess = (
  { registry = {}, containers }: Pick<Fleet, 'registry' | 'containers'>,
  account: DirectoryOwner,
): Pick<ImageAccess, 'settings' | 'dockerConfig' | 'socket'> => ({
  settings: registry,
  dockerConfig: dockerConfigOf(account),
  socket: engineSocket(containers?.socket, account.environment['XDG_RUNTIME_DIR']),
});

/** Looks up the images that bindings name as their source. */
export const imagesOn = (context: DaemonContext, secrets: SecretSources, names: ImagePort['names']): ImagePort => ({
  names,
  async open(binding, repository, signal) {
    const login = registryLogin(binding, repository);
    const { readLogin } = await import('@idunn/drivers/registry');
    const pair = typeof login === 'object' ? await readLogin(login, secrets) : null;
    if (pair?.ok === false) return pair;
    const { account, timers } = context.machine;
    const access = { ...machineAccess(context.fleet.last.fleet, account), repository, signal };
    return ok(await openImages({ ...access, ...(pair && { pair: pair.value }) }, timers));
  },
});

/** Remedies for images. They replace those of the registry driver, which speak of packages. */
const REMEDIES: Readonly<Record<string, string>> = {
  'package-unknown': 'Check the image’s name and tag.',
  'registry-denied':
    'Check the image’s name. If it is private, run docker login on the server as the daemon’s user, or add ' +
    '--registry-user USER to idunn up --image, which then asks for a token.',
};

async function openImages({ socket, ...rest }: ImageAccess, timers: Timers): Promise<ImageRepository> {
  const { openRegistry, throughMirrors } = await import('@idunn/drivers/registry');
  const access = { ...rest, access: 'pull' } as const;
  const registry = await throughMirrors(openRegistry(access, timers), access, socket);
  const reworded = <T>(outcome: Outcome<T>): Outcome<T> =>
    outcome.ok
      ? outcome
      : refused({ ...outcome.refusal, remedy: REMEDIES[outcome.refusal.code] ?? outcome.refusal.remedy });
  return {
    digestOf: async (tag) => reworded(await registry.digestOf(tag)),
    configOf: async (digest) => reworded(await registry.configOf(digest)),
  };
}

/** What an image declares, for a binding that is yet to be written. */
export async function readImage(
  image: string,
  access: Omit<ImageAccess, 'repository'>,
  timers: Timers,
): Promise<Outcome<ImageFacts & { readonly user: string }>> {
  const name = parseImageName(image);
  if (name === null)
    return refused(refusal('image-unusable', `${image} is no name of an image.`, { remedy: `Name ${IMAGE_FORM}.` }));
  const { repository, tag, digest } = name;
  const images = await openImages({ ...access, repository }, timers);
  const resolvedDigest = digest === null ? await images.digestOf(tag ?? '') : ok(digest);
  const config = resolvedDigest.ok ? await images.configOf(resolvedDigest.value) : resolvedDigest;
  if (!config.ok) return config;
  const { User: user } = Object(config.value) as { User?: unknown };
  return ok({ ...imageFactsOf(config.value), user: typeof user === 'string' ? user : '' });
}

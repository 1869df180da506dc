import type { SecretSources } from '@idunn/drivers';
import type { RegistryAccess } from '@idunn/drivers/registry';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import {
  dockerConfigOf,
  IMAGE_FORM,
  type ImageFacts,
  type ImagePort,
  type ImageRepository,
  imageFactsOf,
  parseImageName,
  registryLogin,
} from '@idunn/release';
import type { DaemonContext } from '../context.ts';

/** Looks up the images that bindings name as their source. */
export const imagesOn = (context: DaemonContext, secrets: SecretSources, names: ImagePort['names']): ImagePort => ({
  names,
  async open(binding, repository, signal) {
    const login = registryLogin(binding, repository);
    const { readLogin } = await import('@idunn/drivers/registry');
    const pair = typeof login === 'object' ? await readLogin(login, secrets) : null;
    if (pair?.ok === false) return pair;
    const { account, timers } = context.machine;
    const settings = context.fleet.last.fleet.registry ?? {};
    const access = { repository, signal, settings, dockerConfig: dockerConfigOf(account) };
    return ok(await openImages({ ...access, ...(pair && { pair: pair.value }) }, timers));
  },
});

/** The driver's remedies are for packages. */
const REMEDIES: Readonly<Record<string, string>> = {
  'package-unknown': 'Check the image’s name and tag.',
  'registry-denied':
    'Check the image’s name. If it is private, run docker login on the server as the daemon’s user, or add ' +
    '--registry-user USER to idunn up --image, which then asks for a token.',
};

async function openImages(access: Omit<RegistryAccess, 'access'>, timers: Timers): Promise<ImageRepository> {
  const registry = (await import('@idunn/drivers/registry')).openRegistry({ ...access, access: 'pull' }, timers);
  const reworded = <T>(got: Outcome<T>): Outcome<T> =>
    got.ok ? got : refused({ ...got.refusal, remedy: REMEDIES[got.refusal.code] ?? got.refusal.remedy });
  return {
    digestOf: async (tag) => reworded(await registry.digestOf(tag)),
    configOf: async (digest) => reworded(await registry.configOf(digest)),
  };
}

/** What an image declares, for a binding that is yet to be written. */
export async function readImage(
  image: string,
  access: Omit<RegistryAccess, 'access' | 'repository'>,
  timers: Timers,
): Promise<Outcome<ImageFacts>> {
  const name = parseImageName(image);
  if (name === null)
    return refused(refusal('image-unusable', `${image} is no name of an image.`, { remedy: `Name ${IMAGE_FORM}.` }));
  const { repository, tag, digest } = name;
  const images = await openImages({ ...access, repository }, timers);
  const found = digest === null ? await images.digestOf(tag ?? '') : ok(digest);
  const config = found.ok ? await images.configOf(found.value) : found;
  return config.ok ? ok(imageFactsOf(config.value)) : config;
}

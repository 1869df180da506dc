import type { SecretSources } from '@idunn/drivers';
import type { RegistryAccess } from '@idunn/drivers/registry';
import { type Outcome, ok, refused, type Timers } from '@idunn/kernel';
import { dockerConfigOf, type ImagePort, type ImageRepository, registryLogin } from '@idunn/release';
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

export async function openImages(access: Omit<RegistryAccess, 'access'>, timers: Timers): Promise<ImageRepository> {
  const registry = (await import('@idunn/drivers/registry')).openRegistry({ ...access, access: 'pull' }, timers);
  const reworded = <T>(got: Outcome<T>): Outcome<T> =>
    got.ok ? got : refused({ ...got.refusal, remedy: REMEDIES[got.refusal.code] ?? got.refusal.remedy });
  return {
    digestOf: async (tag) => reworded(await registry.digestOf(tag)),
    configOf: async (digest) => reworded(await registry.configOf(digest)),
  };
}

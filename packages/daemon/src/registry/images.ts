import { readSecret, type SecretSources } from '@idunn/drivers';
import { type Outcome, ok, refused, type Timers } from '@idunn/kernel';
import {
  dockerConfigOf,
  type ImagePort,
  type ImageRepository,
  type RegistrySettings,
  registryLogin,
} from '@idunn/release';
import type { DaemonContext } from '../context.ts';

/** Looks up the images that bindings name as their source. */
export const imagesOn = (context: DaemonContext, secrets: SecretSources, names: ImagePort['names']): ImagePort => ({
  names,
  async open(binding, repository, signal) {
    const login = registryLogin(binding, repository);
    const token = login && (await readSecret(login.secret, secrets));
    if (token?.ok === false) return token;
    const { account, timers } = context.machine;
    const settings = context.fleet.last.fleet.registry ?? {};
    const access = { repository, signal, settings, dockerConfig: dockerConfigOf(account) };
    return ok(
      await openImages({ ...access, ...(token && { pair: `${login.user}:${token.value.toString()}` }) }, timers),
    );
  },
});

interface ImagesAccess {
  readonly repository: string;
  readonly signal: AbortSignal;
  readonly settings: RegistrySettings;
  readonly dockerConfig: string;
}

/** The driver's remedies are for packages. */
const REMEDIES: Readonly<Record<string, string>> = {
  'package-unknown': 'Check the image’s name and tag.',
  'registry-denied':
    'Check the image’s name. If it is private, run docker login on the server as the daemon’s user, or add ' +
    '--registry-user USER to idunn up --image, which then asks for a token.',
};

export async function openImages(access: ImagesAccess, timers: Timers): Promise<ImageRepository> {
  const registry = (await import('@idunn/drivers/registry')).openRegistry({ ...access, access: 'pull' }, timers);
  const reworded = <T>(got: Outcome<T>): Outcome<T> =>
    got.ok ? got : refused({ ...got.refusal, remedy: REMEDIES[got.refusal.code] ?? got.refusal.remedy });
  return {
    digestOf: async (tag) => reworded(await registry.digestOf(tag)),
    configOf: async (digest) => reworded(await registry.configOf(digest)),
  };
}

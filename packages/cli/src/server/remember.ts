import { shellLine } from '@idunn/install/shell';
import type { Environment } from '../edge/environment.ts';
import { cloneHere } from '../project/name-meaning.ts';
import { HOST_SETTING, isRemembered, rememberedServer, rememberServer } from '../remote/remembered.ts';
import type { SshDestination } from '../remote/ssh.ts';
import { commandFor } from '../remote/tunnel.ts';

/** Makes the repository remember the server. Returns lines for the user, and the command prefix for that server. */
export async function remember(
  directory: string,
  destination: SshDestination,
): Promise<{ readonly idunn: string; readonly lines: readonly string[] }> {
  const before = await rememberedServer(directory);
  if (isRemembered(before, destination)) return { idunn: 'idunn', lines: [] };
  const { url } = destination.host;
  // An earlier server stays, so that setting up a second one never redirects a plain `up`.
  if (before !== null) {
    const change = shellLine(['git', 'config', HOST_SETTING, url]);
    const line = `This repository’s server stays ${before.host}. To change it: ${change}`;
    return { idunn: commandFor(destination), lines: [line] };
  }
  return (await rememberServer(directory, { host: url, fleet: destination.fleet }))
    ? { idunn: 'idunn', lines: [`Commands in this repository now go to ${url} (git config ${HOST_SETTING}).`] }
    : { idunn: commandFor(destination), lines: [] };
}

/** Makes the clone of one of `services` use the server that has taken them over. Returns a line for the user. */
export async function pointCloneAt(
  environment: Environment,
  destination: SshDestination,
  services: readonly string[],
): Promise<string> {
  const { url } = destination.host;
  const here = await cloneHere(environment);
  const own = here === null || services.length === 0 ? [] : [...here.targets, await here.clone.service()];
  const isServicesClone = services.some((service) => own.includes(service));
  return isServicesClone && (await rememberServer(environment.directory, { host: url, fleet: destination.fleet }))
    ? `Commands in this repository now go to ${url}. In other clones, run git config ${HOST_SETTING} ${url}`
    : `Reach it with ${commandFor(destination)}, or run in each clone: git config ${HOST_SETTING} ${url}`;
}

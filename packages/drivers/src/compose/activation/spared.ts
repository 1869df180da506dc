// Decides which websites keep answering while other containers of their project are replaced.
import { FIRST_WEBSITE, type LaunchContract, projectWebsites } from '@idunn/config';
import type { ComposeModel, ModelService } from '../model.ts';
import type { ProjectContainer } from '../run/engine-api.ts';
import { listensOutward } from '../run/listeners.ts';
import { closureOf, conditionsOf, isDeclaredOneOff } from '../run/services.ts';

interface Replacement {
  /** The next version's model. */
  readonly model: ComposeModel;
  readonly staying: readonly Pick<ProjectContainer, 'service'>[];
  readonly leaving: readonly Pick<ProjectContainer, 'service' | 'pid' | 'isRunning'>[];
}

/** The websites of the running version, `launch`, that the replacement does not affect. */
export async function sparedWebsites(
  launch: LaunchContract,
  { model, staying, leaving }: Replacement,
  listens: (pid: number) => Promise<boolean> = listensOutward,
): Promise<readonly string[]> {
  const websites = projectWebsites(launch);
  // Any container may use a database or another server without saying so in the compose file.
  for (const { service, pid, isRunning } of leaving) {
    if (isRunning && !websites.some((website) => website.service === service) && (await listens(pid))) return [];
  }
  const kept = new Set(staying.map(({ service }) => service));
  for (const { service } of leaving) kept.delete(service);
  const isStable = (service: string): boolean => kept.has(service) || isDeclaredOneOff(model, service);
  return websites
    .filter(
      ({ service }) => kept.has(service) && [...closureOf([service], (one) => usedBy(model, one))].every(isStable),
    )
    .map(({ name = FIRST_WEBSITE }) => name);
}

/** The services that this one depends on, or names as a host in a variable or in its command. */
function usedBy(model: ComposeModel, name: string): readonly string[] {
  const service = model.services[name] ?? {};
  const texts = [Object.values(service.environment ?? {}), service['command'], service['entrypoint']].flat();
  const hosts = new Set(texts.flatMap((text) => (typeof text === 'string' ? hostsIn(text) : [])));
  const named = Object.entries(model.services).flatMap(([other, definition]) =>
    [other, ...aliasesOf(definition)].some((host) => hosts.has(host.toLowerCase())) ? other : [],
  );
  return [...conditionsOf(model, name).keys(), ...named];
}

/** Each word that could be a host: `api` in `api`, `api:8000` and `http://api/v1`, but not in `/api`. */
const hostsIn = (text: string): readonly string[] =>
  Array.from(text.toLowerCase().matchAll(/(?:^|\/\/|[\s@=,;"'])([\w.-]+)/g), ([, host = '']) => host);

const aliasesOf = ({ container_name: containerName, networks = {} }: ModelService): readonly string[] => [
  ...(containerName === undefined ? [] : [containerName]),
  ...Object.values(networks).flatMap((network) => network?.aliases ?? []),
];

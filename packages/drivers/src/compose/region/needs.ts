// What a member of a region must have to take a project. Claims list these needs, and a member's beat names those that
// it lacks. So their words are a stored format, which messages also show after "lacks".
import { existsSync } from 'node:fs';
import { hostResourcesIn, type LaunchContract, projectOf } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { call } from '../../runtime/containers/http.ts';
import type { EngineSecurity } from '../../runtime/containers/model.ts';
import type { ComposeContext } from '../context.ts';

type Machine = Pick<ComposeContext, 'engine' | 'compose'>;

const COMPOSE = 'Docker with Compose';
const PATH = 'Docker host path ';
const [VOLUME, NETWORK] = ['Docker volume ', 'Docker network '];
/** A claim holds 64 needs. */
const RESOURCES_LIMIT = 48;

/** The data's owners are stored as numbers, so they fit only a Docker that maps user ids in the same way. */
function mappingNeed({ remap, isRootless }: Pick<EngineSecurity, 'remap' | 'isRootless'>): string {
  if (isRootless) return 'Docker in rootless mode';
  if (remap === null) return 'Docker as root without userns-remap';
  return `Docker with userns-remap to ${remap.uid}:${remap.gid}`;
}

function resourceNeed(grant: string): readonly string[] {
  const [, kind, name] = /^([\w-]+):(.+?)(?::ro)?$/.exec(grant) ?? [];
  if (kind === 'host-path' || kind === 'device') return [PATH + name];
  if (kind === 'external-volume') return [VOLUME + name];
  return kind === 'external-network' ? [NETWORK + name] : [];
}

/** What a project that runs on this machine needs of another. */
export async function projectNeeds(
  { engine }: Machine,
  launch: Pick<LaunchContract, 'manager'>,
): Promise<Outcome<readonly string[]>> {
  const security = await engine.security();
  if (!security.ok) return security;
  const resources = new Set(hostResourcesIn(projectOf(launch)?.grants ?? []).flatMap(resourceNeed));
  return ok([COMPOSE, mappingNeed(security.value), ...[...resources].slice(0, RESOURCES_LIMIT)]);
}

/** Those of the needs that this machine lacks. Without Docker, it names only that. */
export async function lackedNeeds({ engine, compose }: Machine, needs: readonly string[]): Promise<readonly string[]> {
  const [security, program] = await Promise.all([engine.security(), compose.find()]);
  if (!security.ok || !program.ok) return [COMPOSE];
  const hasObject = async (kind: string, name: string): Promise<boolean> => {
    const request = { method: 'GET', path: `/${kind}/${encodeURIComponent(name)}` } as const;
    return (await call(engine.socket, request, async (answer) => answer.resume())).ok;
  };
  async function has(need: string): Promise<boolean> {
    if (need.startsWith(PATH)) return existsSync(need.slice(PATH.length));
    if (need.startsWith(VOLUME)) return hasObject('volumes', need.slice(VOLUME.length));
    if (need.startsWith(NETWORK)) return hasObject('networks', need.slice(NETWORK.length));
    return need === COMPOSE || (security.ok && need === mappingNeed(security.value));
  }
  const found = await Promise.all(needs.map(has));
  return needs.filter((_, index) => !found[index]);
}

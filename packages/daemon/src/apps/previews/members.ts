// Chooses the services of a preview, with their names, users, directories and ports.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Binding, type Fleet, type PreviewSettings, serverStoreOf } from '@idunn/config';
import { dataDirectoryOf, freePort, stateRootOf, uniqueUser } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { accountOf } from '@idunn/release';
import { serverOfStore } from '../../core/fleet/apps.ts';
import { serverOf } from './data.ts';
import type { PreviewDeps } from './deps.ts';
import { partName, titleOf } from './names.ts';
import type { PreviewMember, PreviewRecord } from './record.ts';

/**
 * The ports of previews lie above the ports that `idunn add` and `init` choose, and below those that Linux gives to
 * clients.
 */
const FIRST_PORT = 17_000;

/**
 * Lists the app, and the parts and servers that it uses, directly or indirectly. A part that nothing calls is a worker,
 * and is listed only with `workers`.
 */
export function servicesOf(
  fleet: Pick<Fleet, 'bindings' | 'parts'>,
  app: Binding,
  { workers }: Pick<PreviewSettings, 'workers'>,
) {
  const parts = fleet.parts?.get(app.target) ?? [];
  const chosen = new Set([app, ...(workers ? parts : [])]);
  // The loop also visits the services that it adds to the set.
  for (const { link = {}, secret } of chosen) {
    const used = [...Object.values(link).map((one) => one.service), ...Object.values(secret).map((one) => one.server)];
    for (const name of used) {
      const other = fleet.bindings.get(name ?? '')?.binding;
      if (other && (other.part_of === app.target || other.source.server !== undefined)) chosen.add(other);
    }
  }
  return [...chosen].map(({ target }) => target);
}

export async function chooseMembers(
  deps: PreviewDeps,
  { name, service, ref, progress }: PreviewRecord,
  { app, settings, usedPorts }: { app: Binding; settings: PreviewSettings; usedPorts: readonly number[] },
): Promise<Outcome<readonly PreviewMember[]>> {
  const { fleet } = deps.context;
  const [members, store] = [[...progress.members], serverStoreOf(app.state)];
  const isHosted = store !== undefined && serverOfStore(app) === undefined;
  const data = await dataDirectoryOf(fleet.directory, true);
  // `from` is the production service that a member copies. `null` stands for a database hosted outside the fleet.
  for (const from of [...servicesOf(fleet.last.fleet, app, settings), ...(isHosted ? [null] : [])]) {
    if (members.some((one) => one.from === from)) continue;
    const server = from === null ? await serverOf(deps, service) : ok(null);
    if (!server.ok) return server;
    const target = from === service ? name : partName(name, service, from ?? `${service}-hosted-db`);
    const [user, root] = [uniqueUser(fleet.directory, target), stateRootOf(data, target)];

    // Check that all these names are unused, because removing the preview will delete whatever has them.
    const taken = [
      existsSync(bindingFileOf(deps, target)) || fleet.last.targets.includes(target) ? `The service ${target}` : [],
      (await deps.parts.engine.target(target)) === null ? [] : `The service ${target}`,
      (await accountOf(user)).kind === 'absent' ? [] : `The user ${user}`,
      existsSync(root) ? root : [],
    ].flat();
    if (taken.length > 0)
      return refused(refusal('preview-name-taken', `${taken[0]} exists already, and ${titleOf(ref)} would need it.`));

    // Other previews may have chosen a port that no binding names yet.
    const used = new Set([...usedPorts, ...members.map((one) => one.port)]);
    let port = FIRST_PORT;
    while (used.has((port = await freePort(join(fleet.directory, 'bindings'), port)))) port++;
    members.push({
      target,
      from,
      server: from === null ? (server.value ?? store?.kind ?? null) : null,
      user,
      root,
      port,
    });
  }
  return ok(members);
}

export const bindingFileOf = ({ context }: Pick<PreviewDeps, 'context'>, target: string): string =>
  join(context.fleet.directory, 'bindings', `${target}.toml`);

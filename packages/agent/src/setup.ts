// Tells the daemon what some services lack here, so that the machine's owner is asked only once.
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Feature, ServiceNeeds } from '@idunn/config';
import { ok, ownUser } from '@idunn/kernel';
import type { AgentSetup } from '@idunn/machine';
import { accountOf, orDiskRefusal } from '@idunn/release';
import { Grants, needsEntry } from './grants.ts';
import type { AgentHome } from './home.ts';
import { powersOfFeature } from './powers.ts';

type Home = Pick<AgentHome, 'config' | 'directory' | 'directories' | 'command'>;

/**
 * The service's users that this machine lacks. For a service that is not granted, all users count as missing, so that
 * the daemon learns nothing about the machine's accounts.
 */
async function missingUsers(grants: Grants, { target, users }: ServiceNeeds): Promise<ServiceNeeds['users']> {
  if (!grants.hasTarget(target)) return users;
  const accounts = await Promise.all(users.map(({ name }) => accountOf(name)));
  return users.filter((_, index) => accounts[index]?.kind === 'absent');
}

export const setupPort = (home: Home, machine: string): AgentSetup => ({
  describe: async () => ({
    isRoot: ownUser().uid === 0,
    dataDirectory: join(home.directory, 'data'),
    command: home.command ?? 'node idunn-agent',
  }),

  async missing(services) {
    const granted = new Grants(home);
    const missingByService = services.map((needs) => {
      const powers = needs.features.flatMap((feature) => powersOfFeature(feature as Feature));
      return {
        target: needs.target,
        ...granted.missing({ ...needs, powers, grants: needs.grants.filter(needsEntry) }),
      };
    });
    const union = (key: 'targets' | 'powers' | 'programs' | 'paths'): string[] => [
      ...new Set(missingByService.flatMap((service): readonly string[] => service[key])),
    ];
    return {
      targets: union('targets'),
      powers: union('powers'),
      programs: union('programs'),
      places: union('paths'),
      grants: missingByService.flatMap(({ target, grants }) => grants.map((grant) => ({ target, grant }))),
      users: (await Promise.all(services.map((needs) => missingUsers(granted, needs)))).flat(),
    };
  },

  createRoot: (_target, root, inside) =>
    orDiskRefusal(`Creating ${root} on ${machine}`, async () => {
      await mkdir(dirname(root), { recursive: true, mode: 0o711 });
      for (const directory of [root, ...inside]) await mkdir(directory, { recursive: true, mode: 0o700 });
      return ok('created' as const);
    }),
});

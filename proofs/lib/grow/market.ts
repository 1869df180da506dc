// A project with several websites, replicas and a job, whose database is in a second project.
import type { App } from './app.ts';
import { visit } from './visitors.ts';
import type { Machine } from './world.ts';

const API = 'api.example.org';
const PASSWORD = 'only-for-the-owner';

export const MARKET_GOES_LIVE: readonly string[] = [
  'cd store && idunn up store --website none',
  `idunn up market --website market.example.org=web:3000 --website ${API}=api:3000 --grant shared-network:backend`,
  'idunn domain add market market.example.org/admin --to admin:3000 --no-restart',
  `echo ${PASSWORD} | idunn password set market --website admin --no-restart`,
  'idunn scale market api=2',
  "idunn job add market sweep --schedule '30 2 * * *' --in web -- ls /uploads",
];

/** Claims that the project has on `machine` all that it went live with. The writes show that its link works. */
export async function hasEverything(app: App, machine: Machine): Promise<void> {
  const { world, domain } = app;
  await world.point(API, machine);
  const answer = (host: string, path: string, options?: object): Promise<string> =>
    visit(world, host, path, options).then(() => 'served', String);
  const on = `on ${machine.name}`;

  app.claim(`${on}, the API served with its certificate`, (await answer(API, '/')) === 'served');
  const [stranger, owner] = [
    await answer(domain, '/admin'),
    await answer(domain, '/admin', { auth: `guest:${PASSWORD}` }),
  ];
  app.claim(`${on}, the admin tool needed its password`, stranger.includes('401') && owner === 'served');
  const running = await machine.sh('docker ps --format \'{{.Label "com.docker.compose.service"}}\'');
  // Compose knows a further replica by its service's name with a suffix.
  const services = running
    .match(/^[a-z]+/gm)
    ?.toSorted()
    .join();
  app.claim(`${on}, the database and both replicas ran`, services === 'admin,api,api,db,web');
  await app.type('idunn job run market sweep');
}

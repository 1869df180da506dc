// Takes both projects live with commands alone.
import { execFile } from 'node:child_process';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { addProject, composeFleet, type Project } from '../../../tests/e2e/lib/compose-project.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { startPebble } from '../../../tests/e2e/lib/pebble.ts';
import type { ProofRun } from '../proof.ts';
import { watchHandLines } from '../stacks/hand-lines.ts';
import { SHOP, STORE } from './files.ts';
import { DOMAINS, LOGIN } from './traffic.ts';

export interface Shop {
  readonly shop: Project;
  /** The project of the database. */
  readonly store: Project;
  /** The root of the websites' certificates. */
  readonly ca: string;
  /** The lines of Idunn's files that anything but its commands has changed. */
  readonly handLines: () => number;
  daemonPid: number;
}

export async function setUp(scope: Scope, { note }: ProofRun): Promise<Shop> {
  const fleet = await composeFleet(scope);
  const pebble = await startPebble(scope, { httpPort: 80, tlsPort: 443 });
  await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
  const daemonPid = await fleet.daemon();
  const [store, shop] = [await addProject(fleet, 'store', STORE), await addProject(fleet, 'shop', SHOP)];

  const byHand = watchHandLines([`${fleet.directory}/**/*.toml`]);
  for (const project of [store, shop]) {
    const idunn = project.idunn.bind(project);
    project.idunn = (...words) => byHand.around(() => idunn(...words));
  }
  const type = async (project: Project, ...words: readonly string[]): Promise<void> =>
    note(`$ idunn ${words.join(' ')}\n${await project.must(...words)}`);

  const agreed = ['--yes', '--allow-root'];
  await type(store, 'up', 'store', ...agreed, '--website', 'none');
  await type(shop, 'up', 'shop', ...agreed, '--website', 'frontend:3000', '--grant', 'shared-network:backend');
  await type(shop, 'domain', 'add', 'shop', DOMAINS.shop, '--no-restart');
  await type(shop, 'domain', 'add', 'shop', `${DOMAINS.shop}/api`, '--to', 'api:8000', '--no-restart');
  await type(shop, 'domain', 'add', 'shop', DOMAINS.admin, '--to', 'admin:3000', '--no-restart');
  await byHand.around(() => setPassword(shop));
  await type(shop, 'up', 'shop');
  await type(shop, 'job', 'add', 'shop', 'tick', '--schedule', '* * * * *', '--in', 'worker', '--', 'node', 'job.mjs');
  return { shop, store, ca: await pebble.root(), handLines: byHand.count, daemonPid };
}

/** The command reads the password from its standard input. */
async function setPassword({ fleet }: Project): Promise<void> {
  const words = ['--fleet', fleet.directory, 'password', 'set', 'shop', '--website', 'admin', '--no-restart'];
  const running = promisify(execFile)(process.execPath, [fleet.command, ...words]);
  running.child.stdin?.end(`${LOGIN.password}\n`);
  await running;
}

// The same project, deployed by Compose, behind kamal-proxy, and by Idunn. Each has a database of its own.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startKamalProxy } from '../../proofs/lib/compose-life/kamal.ts';
import { docker } from '../../tests/e2e/lib/compose-host.ts';
import { addProject } from '../../tests/e2e/lib/compose-project.ts';
import type { Fleet, Scope } from '../../tests/e2e/lib/fleet.ts';
import { SHOP_PORT, shopFiles } from './shop.ts';

/** The tests' Docker host has a network namespace of its own, so these are free. Its containers end with it. */
const PORTS = { compose: 8120, idunn: 8130 } as const;
/** kamal-proxy's default is 1 s, most of which it would spend waiting for an app that starts at once. */
export const HEALTH_INTERVAL = '20ms';

export interface Contender {
  /** Where visitors connect, on loopback. */
  readonly port: number;
  /** Puts a version where the contender takes it from. No clock runs meanwhile. */
  prepare(version: string): Promise<unknown> | void;
  /** Builds and deploys that version, and returns once the old container is gone. */
  deploy(): Promise<unknown>;
}

/** A directory with the first version, and a function that writes another. */
function checkOut(directory: string): (version: string) => void {
  const write = (version: string): void => {
    const files = Object.entries(shopFiles(version, PORTS.compose));
    for (const [name, text] of files) writeFileSync(join(directory, name), text);
  };
  mkdirSync(directory);
  write('first');
  return write;
}

export async function byCompose(fleet: Fleet): Promise<Contender> {
  const directory = join(fleet.work, 'by-compose');
  const prepare = checkOut(directory);
  const deploy = () => docker('compose', '--project-directory', directory, 'up', '-d', '--build', '--wait');
  await deploy();
  return { port: PORTS.compose, prepare, deploy };
}

/** Compose starts the database once, in the place of Kamal's accessory. */
export async function byKamalProxy(scope: Scope, fleet: Fleet): Promise<Contender> {
  const directory = join(fleet.work, 'by-kamal');
  const prepare = checkOut(directory);
  await docker('compose', '--project-directory', directory, 'up', '-d', '--wait', 'db');
  const options = [`--health-check-interval=${HEALTH_INTERVAL}`];
  const proxy = await startKamalProxy(scope, fleet, { network: 'by-kamal_default', containerPort: SHOP_PORT, options });
  const deploy = async (): Promise<void> => {
    await docker('build', '--tag', 'by-kamal', directory);
    await proxy.deploy('by-kamal');
  };
  await deploy();
  return { port: proxy.port, prepare, deploy };
}

export async function byIdunn(fleet: Fleet): Promise<Contender> {
  const project = await addProject(fleet, 'shop', shopFiles('first', PORTS.idunn));
  await project.must('up', 'shop', '--yes', '--allow-root', '--take-over', 'none');
  return {
    port: Number(new URL(await project.url()).port),
    prepare: (version) => project.commit(shopFiles(version, PORTS.idunn)),
    async deploy() {
      const output = await project.must('up', 'shop', '--json');
      if (!output.includes('"copyMs"') || output.includes('"untried"')) throw new Error(`No rehearsal in:\n${output}`);
      await project.drained();
    },
  };
}

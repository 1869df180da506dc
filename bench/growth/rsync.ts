import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../scripts/lib/fleet-files.mjs';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import { whenServing } from '../deploy/contestant.ts';
import { run, start } from '../router/programs.ts';
import {
  type Deployed,
  type Deployer,
  PYTHON,
  programFiles,
  type Service,
  writeDatabase,
  writeReleaseFiles,
} from './service.ts';

/** Each release is `rsync --link-dest` of the work tree. Then the old process stops, and the new one starts. */
export async function enterRsync(scope: Scope, base: string, service: Service): Promise<Deployer> {
  const work = mkdtempSync(join(base, 'rsync-'));
  const [tree, releases, stateRoot] = [join(work, 'tree'), join(work, 'releases'), join(work, 'state')];
  const { from: port } = await freePorts(randomInt(400));
  const started: ReturnType<typeof start>[] = [];
  let serves = 0;
  const stop = async (): Promise<void> => {
    const running = started.at(-1);
    if (running?.kill('SIGTERM')) await once(running, 'exit');
  };
  scope.after(() => stop().then(() => rmSync(work, { recursive: true })));
  const restart = async (version: number): Promise<Deployed> => {
    await stop();
    const program = join(releases, String(version), 'app.py');
    started.push(start([PYTHON, program, String(port), join(stateRoot, 'app.db'), join(stateRoot, 'uploads')]));
    await whenServing(port, version);
    serves = version;
    return {};
  };
  const deploy = async (version: number): Promise<Deployed> => {
    const unchanged = version === 0 ? [] : [`--link-dest=${join(releases, String(serves))}`];
    // Whole seconds cannot tell two versions of the changed file apart.
    await run(['rsync', '--archive', '--modify-window=-1', ...unchanged, `${tree}/`, join(releases, String(version))]);
    return restart(version);
  };
  for (const directory of [tree, releases]) mkdirSync(directory);
  for (const [name, text] of Object.entries(programFiles())) writeFileSync(join(tree, name), text);
  await writeReleaseFiles(tree, service);
  writeDatabase(stateRoot, service);
  await deploy(0);
  return {
    port,
    stateRoot,
    directories: [releases],
    prepare(version) {
      writeFileSync(join(tree, 'version'), String(version));
      return Promise.resolve(() => deploy(version));
    },
    rollBack: () => restart(serves - 1),
  };
}

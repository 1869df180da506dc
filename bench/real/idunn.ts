import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { portOf } from '../../proofs/lib/stage.ts';
import { commitAll, git } from '../../scripts/lib/ghostlight-source.mjs';
import { makeFleet, type Scope } from '../../tests/e2e/lib/fleet.ts';
import { startPodman } from '../../tests/e2e/lib/podman.ts';
import type { Contestant } from './app.ts';

const TARGET = 'app';

/** Sets the app up by `idunn init`, with default settings. `command` is another checkout's. */
export async function enterIdunn(
  scope: Scope,
  bundle: string,
  registry: string | undefined,
  command?: string,
): Promise<Contestant> {
  // The engine ends after the fleet, which removes its containers.
  const engine = registry === undefined ? null : await startPodman(scope, registry);
  const fleet = await makeFleet(scope);
  fleet.command = command ?? fleet.command;
  const repository = join(fleet.work, TARGET);
  git(fleet.work, 'clone', '--quiet', '--branch', 'main', bundle, repository);
  // The app takes the port of ghostlight, which is never deployed here.
  await fleet.bind((text) => text.replace(`port = ${portOf(fleet)} `, `port = ${portOf(fleet) - 1} `));
  if (engine !== null) {
    await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${engine.socket}"\n`);
  }
  await fleet.daemon();
  const idunn = async (...words: readonly string[]): Promise<void> => {
    const { code, out, err } = await fleet.idunn(...words);
    if (code !== 0) throw new Error(`idunn ${words[0]} ended with ${code}\n${out}${err}`);
    if (process.env['IDUNN_BENCH_VERBOSE'] !== undefined) console.error(out + err);
  };
  await idunn('init', '--repository', repository, '--target', TARGET, '--port', `${portOf(fleet)}`);
  commitAll(repository, 'Say how the app is deployed');
  const deploy = (): Promise<void> => idunn('up', TARGET, '--verbose');
  await deploy();
  return { url: fleet.url, repository, deploy };
}

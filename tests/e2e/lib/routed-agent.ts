import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { removeFleetGroups } from '@idunn/drivers';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import { type Fleet, IDUNN, makeFleet } from './fleet.ts';
import { until } from './until.ts';

export const NODE = realpathSync(join(import.meta.dirname, '../../../node_modules/.bin/node'));

/**
 * A fleet, and the agent of its machine `raven`, which runs from the folder that `idunn machine agent` writes.
 * `within`: words that run the daemon and the agent in a network namespace. `host`: the daemon's address there.
 */
export async function makeFleetWithAgent(t: TestContext, within: readonly string[] = [], host = '127.0.0.1') {
  let endAgentFirst = async (): Promise<void> => undefined;
  t.after(() => endAgentFirst());
  const fleet: Fleet = await makeFleet(t);
  const [folder, home] = [join(fleet.work, 'agent'), join(fleet.work, 'raven')];
  if (within.length > 0) {
    fleet.command = join(fleet.work, 'inside.mjs');
    const words = JSON.stringify(['env', ...within, process.execPath, IDUNN]);
    await writeFile(
      fleet.command,
      `process.execve('/usr/bin/env', [...${words}, ...process.argv.slice(2)], process.env);`,
    );
  }
  let agent: ChildProcess | null = null;
  let said = '';

  async function succeeds(...words: string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, `${words.join(' ')}: ${out}${err}`);
    return out;
  }

  async function stop(signal: NodeJS.Signals): Promise<void> {
    if (agent === null || agent.exitCode !== null || agent.signalCode !== null) return;
    agent.kill(signal);
    await once(agent, 'close');
  }

  endAgentFirst = async () => {
    await stop('SIGKILL');
    await endFleet({ fleet: home, runtime: join(home, 'run') });
    removeFleetGroups(`${fleet.id}.raven`, null);
    if (!t.passed) t.diagnostic(said);
  };
  return {
    fleet,
    home,
    folder,
    succeeds,
    stop,
    async fails(this: void, ...words: string[]): Promise<string> {
      const { code, out, err } = await fleet.idunn(...words);
      assert.notEqual(code, 0, out);
      return out + err;
    },
    /** Binds the target to raven. */
    async place(target: string, change = (text: string): string => text): Promise<void> {
      const file = join(fleet.directory, `bindings/${target}.toml`);
      await writeFile(file, change(`node = "raven"\n${await readFile(file, 'utf8')}`));
    },
    async grant(
      this: void,
      targets: readonly string[],
      powers: readonly string[],
      places: readonly string[] = [],
    ): Promise<void> {
      const lists = Object.entries({
        targets,
        ...(powers.length > 0 && { powers }),
        places: [fleet.repository, ...places],
      });
      const lines = lists.map(([key, list]) => `${key} = ${JSON.stringify(list)}\n`).join('');
      await mkdir(folder, { recursive: true });
      const text = `schema = "idunn.agent/v1"\ndirectory = "${home}"\n${lines}[programs]\nnode = "${NODE}"\n`;
      await writeFile(join(folder, 'agent.toml'), text);
    },
    /** Starts the daemon and answers its process id. Call `grant` next, then `start`. */
    async add(
      via = async (url: string): Promise<string> => url,
      writeFolder = (): unknown => succeeds('machine', 'agent', folder),
    ): Promise<number> {
      const port = Number(new URL(fleet.url).port) + 19;
      await appendFile(join(fleet.directory, 'fleet.toml'), `\n[machines]\nlisten = "${host}:${port}"\n`);
      const daemon = await fleet.daemon();
      const { url, code } = JSON.parse(await succeeds('machine', 'add', 'raven', '--json'));
      await writeFolder();
      await this.grant([], []);
      await promisify(execFile)('env', [...within, NODE, folder, 'join', await via(url), '--code', code]);
      return daemon;
    },
    /** `before`: words that run the agent elsewhere, such as in a network namespace. */
    async start(before: readonly string[] = within): Promise<void> {
      const [program, ...words] = [...before, NODE, folder, 'run'];
      const from = said.length;
      agent = spawn(program, words);
      for (const stream of [agent.stdout, agent.stderr]) stream?.on('data', (text) => (said += text));
      await until(
        () => said.slice(from),
        (text) => text.includes('Attached'),
      );
    },
  };
}

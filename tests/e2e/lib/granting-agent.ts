import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { removeFleetGroups } from '@idunn/drivers';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import { freePorts } from '../../../scripts/lib/fleet-files.mjs';
import { addAttended } from './attended.ts';
import { makeFleet } from './fleet.ts';
import { until } from './until.ts';

export const NODE = realpathSync(process.execPath);

/** Answers each request with `word`. */
export const echoOf = (word: string): string => `import { createServer } from 'node:http';
createServer((_, answer) => answer.end('${word}')).listen(Number(process.argv[2]), process.argv[3]);
process.on('SIGTERM', () => process.exit(0));\n`;

/** A running daemon, and the target `echo` bound to the machine `raven`, whose agent is attached and has no power. */
export async function fleetWithAgent(t: TestContext, binding = '', via = async (url: string) => url) {
  let endAgentFirst = async (): Promise<void> => undefined;
  t.after(() => endAgentFirst());
  const fleet = await makeFleet(t);
  const { from: port } = await freePorts(randomInt(400));
  const [folder, home] = [join(fleet.work, 'agent'), join(fleet.work, 'raven')];
  /** Runs `idunn`, asserts its exit code, and answers what it printed. */
  const said = async (expected: number, ...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, expected, `${words.join(' ')}: ${out}${err}`);
    return out + err;
  };
  /** The rest of agent.toml. The next `grant` writes it. */
  const owner = { places: [fleet.repository], tables: '' };
  const grant = (...powers: string[]): Promise<void> =>
    writeFile(
      join(folder, 'agent.toml'),
      `schema = "idunn.agent/v1"\ntargets = ["echo"]\npowers = ${JSON.stringify(powers)}\ndirectory = "${home}"
places = ${JSON.stringify(owner.places)}\n[programs]\nnode = "${NODE}"\n${owner.tables}\n`,
    );
  const bind = async (change: (text: string) => string): Promise<void> => {
    const file = join(fleet.directory, 'bindings/echo.toml');
    await writeFile(file, change(await readFile(file, 'utf8')));
  };

  await addAttended(fleet, {
    target: 'echo',
    files: { 'main.mjs': echoOf('first') },
    interpreter: { name: 'node', path: NODE },
    service: `path = "main.mjs"\ninterpreter = "node"\nprotocol = "http"
      args = [{ slot = "endpoint-port" }, { slot = "endpoint-host" }]`,
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200',
    binding: `[endpoint]\n${binding}`,
  });
  await bind((text) => `node = "raven"\n${text}`);
  await appendFile(join(fleet.directory, 'fleet.toml'), `[machines]\nlisten = "127.0.0.1:${port}"\n`);
  const daemon = await fleet.daemon();
  const { url, code } = JSON.parse(await said(0, 'machine', 'add', 'raven', '--json'));
  await said(0, 'machine', 'agent', folder);
  await grant();
  await promisify(execFile)(NODE, [folder, 'join', await via(url), '--code', code]);
  const agent = spawn(NODE, [folder, 'run']);
  let log = '';
  for (const stream of [agent.stdout, agent.stderr]) stream.on('data', (text) => (log += text));
  const ended = once(agent, 'close');
  endAgentFirst = async () => {
    agent.kill('SIGKILL');
    await ended;
    await endFleet({ fleet: home, runtime: join(home, 'run') });
    removeFleetGroups(`${fleet.id}.raven`, null);
    if (!t.passed) t.diagnostic(log);
  };
  await until(
    () => log,
    (text) => text.includes('Attached'),
  );
  return { fleet, daemon, agent, home, said, owner, grant, bind };
}

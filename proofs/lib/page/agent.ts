import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { removeFleetGroups } from '@idunn/drivers';
import type { Page } from 'playwright-core';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import { addAttended } from '../../../tests/e2e/lib/attended.ts';
import type { Fleet, Scope } from '../../../tests/e2e/lib/fleet.ts';
import { targetsOf } from './demo.ts';
import { rowOf } from './visit.ts';

const TARGET = 'kiosk';
const NODE = realpathSync(process.execPath);
const PROGRAM = `import { createServer } from 'node:http';
createServer((_, response) => response.end()).listen(Number(process.argv[2]), '127.0.0.1');
`;

/** Stops and starts a real agent on loopback while the page stays open. Answers what the page said in between. */
export async function silenceAnAgent(page: Page, fleet: Fleet, scope: Scope, look: (name: string) => Promise<void>) {
  const { start, end } = await addRaven(fleet, scope);
  const tab = (name: string) => page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name }).click();
  const card = page.locator('[data-machine="raven"]');
  await tab('Machines');
  await card.getByText('silent', { exact: true }).waitFor();
  const stop = start();
  await card.getByText('attached', { exact: true }).waitFor();
  const { code, outcome } = await fleet.up(TARGET);
  if (code !== 0) throw new Error(`${TARGET} was not deployed: ${JSON.stringify(outcome)}`);
  await card.getByText('healthy', { exact: true }).waitFor();
  const before = (await targetsOf(fleet)).find(({ target }) => target === TARGET)?.admitted?.processes[0]?.pid;

  await stop();
  await card.getByText('unknown', { exact: true }).waitFor();
  await card.getByText('silent', { exact: true }).waitFor();
  const said = [await card.innerText()];
  await look('machines-silent');
  await tab('Services');
  said.push(await rowOf(page, TARGET).innerText());
  await look('fleet-silent');
  await rowOf(page, TARGET).getByRole('link', { name: TARGET, exact: true }).click();
  await page.getByRole('link', { name: 'on raven' }).waitFor();
  said.push(await page.locator('main').innerText());
  await look('service-silent');

  start();
  await page.locator('main .health').first().getByText('healthy', { exact: true }).waitFor();
  await page.getByRole('navigation', { name: TARGET }).getByRole('link', { name: 'Details' }).click();
  await page.getByText('Current version').waitFor();
  const after = await page.locator('main').innerText();
  const isBack = after.includes(`pid ${before},`) && !after.includes('silent');
  await end();
  return { saysSilence: said.every((text) => /silent for \d+ s.*Nothing was stopped or started/i.test(text)), isBack };
}

/** Joins a machine by the commands of the manual, and binds a target to it. Its agent does not run yet. */
export async function addRaven(fleet: Fleet, scope: Scope) {
  const [folder, directory] = [join(fleet.work, 'idunn-agent'), join(fleet.work, 'raven')];
  await addAttended(fleet, {
    target: TARGET,
    files: { 'main.mjs': PROGRAM },
    service: 'path = "main.mjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"',
    health: 'kind = "http"\npath = "/"',
    interpreter: { name: 'node', path: NODE },
    binding: '\n[endpoint]\n',
  });
  const binding = join(fleet.directory, `bindings/${TARGET}.toml`);
  await writeFile(binding, `node = "raven"\n${await readFile(binding, 'utf8')}`);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[machines]\nlisten = "127.0.0.1:${await freePort()}"\n`);
  await fleet.idunn('machine', 'agent', folder);
  const grants = `targets = ["${TARGET}"]\ndirectory = "${directory}"\n[programs]\nnode = "${NODE}"\n`;
  await writeFile(join(folder, 'agent.toml'), `schema = "idunn.agent/v1"\n${grants}`);
  const invited = await fleet.client.addMachine({ name: 'raven' });
  if (!invited.ok) throw new Error(invited.refusal.reason);
  await promisify(execFile)(NODE, [folder, 'join', invited.value.url, '--code', invited.value.code]);

  const stops: (() => Promise<unknown>)[] = [];
  async function end(): Promise<void> {
    for (const stop of stops.splice(0)) await stop();
    await endFleet({ fleet: folder, runtime: join(directory, 'run'), graceMs: 5_000 });
    removeFleetGroups(`${fleet.id}.raven`, null);
  }
  scope.after(end);
  function start(): () => Promise<unknown> {
    const agent = spawn(NODE, [folder, 'run'], { stdio: 'ignore' });
    const closed = once(agent, 'close');
    const stop = () => (agent.kill(), closed);
    stops.push(stop);
    return stop;
  }
  return { start, end };
}

async function freePort(): Promise<number> {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as { port: number }).port;
}

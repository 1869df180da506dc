import { appendFileSync, mkdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { freePorts } from '../../../../scripts/lib/fleet-files.mjs';
import { addAttended } from '../../../../tests/e2e/lib/attended.ts';
import type { Fleet } from '../../../../tests/e2e/lib/fleet.ts';
import { addSite, sitePorts } from '../../../../tests/e2e/lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from '../../../../tests/e2e/lib/pebble.ts';
import { IS_ROOT } from '../../../../tests/e2e/lib/users.ts';
import { type Claim, claim } from '../../proof.ts';
import { openShell } from '../shell.ts';
import { MARKUP, press } from './diary.ts';
import type { JobsContext, PageJobs } from './jobs.ts';
import { openDevice } from './people-device.ts';

const SHELL = { withLease: false, columns: 80, rows: 24 };
const REQUESTS = [
  { path: '/v1/targets/ghostlight/terminals', body: SHELL },
  { path: '/v1/targets/ghostlight/terminals/exec-1', body: { kind: 'stdin', data: '' } },
  { path: '/v1/targets/cafe/terminals', body: { ...SHELL, command: ['id'] }, allowed: 'nobody' },
  { path: '/v1/targets/cafe/logs/entries?errors=true&hideChecks=true' },
] as const;

/** Its lines have no user agent, and its health check asks for the front page. */
const SERVER = `import { createServer } from 'node:http';
console.error('listening, with no error so far');
let failures = 0;
createServer(({ url, headers }, response) => {
  response.statusCode = url === '/' && failures-- > 0 ? 429 : 200;
  if (url === '/order') {
    failures = 1;
    response.statusCode = 500;
    console.log(JSON.stringify({ level: 'warn', msg: 'milk is low' }));
    console.log(new TypeError('no (oat) milk ${MARKUP}'));
  }
  console.log('GET', url, response.statusCode, headers.guest ?? '');
  response.end();
}).listen(Number(process.argv[2]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

async function addCafe(fleet: Fleet): Promise<string> {
  const { from: port } = await freePorts(0);
  const root = join(fleet.work, 'cafe');
  mkdirSync(root, { mode: 0o700 });
  await addAttended(fleet, {
    target: 'cafe',
    files: { 'server.mjs': SERVER },
    service: 'path = "server.mjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    recipe: '[state]\nschema = "cafe/1"\nstore = [{ id = "orders", kind = "files", path = "orders" }]',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    ...(IS_ROOT && { user: 'irc' }),
    binding: `[state]\nroot = "${root}"\n`,
  });
  return `http://127.0.0.1:${port}`;
}

/** Each step waits for its effect, and fails the proof if that never comes. */
async function useTerminal(page: Page, { fleet, look }: JobsContext): Promise<Claim[]> {
  const write = `touch ${join(fleet.work, 'cafe/orders/tea')}; echo status $?`;
  await page.goto('/services/cafe?tab=terminal');
  const { run, shows, startJobs } = await openShell(page);
  await run('yes flood', /^flood/);
  await page.keyboard.press('Control+c');
  await shows(/[$#]\s*$/);
  await run('clear; stty -echo; echo ready; wc -c; stty echo', /^ready/);
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.evaluate(String.raw`navigator.clipboard.writeText('smørbrød\n'.repeat(30000))`);
  await page.keyboard.press('Control+v');
  await page.keyboard.press('Control+d');
  await shows(/^330000/);
  await run(write, 'status 1');
  await run(String.raw`printf '\033[38;2;255;200;0m%s\033[0m\n' '${MARKUP}'; ls --color /`, /^<img/);
  const isColoured = (await page.locator('.xterm-rows [style*="rgb(255, 200, 0)"]').count()) > 0;
  const isText = (await page.locator('[data-planted]').count()) === 0;
  await look('shell');
  await page.setViewportSize({ width: 500, height: 860 });
  await run('until [ $(stty size | cut -d" " -f2) -lt 70 ]; do sleep .1; done; echo narrow$?', 'narrow0');
  await page.setViewportSize({ width: 1360, height: 860 });
  const whenGone = await startJobs();
  await page.getByRole('link', { name: 'Timeline', exact: true }).click();
  await whenGone();
  await page.getByText('Opened a terminal').waitFor();

  await page.getByRole('link', { name: 'Terminal', exact: true }).click();
  await page.getByLabel('Allow changes to the data').check();
  await openShell(page);
  await run(`${write}; cat`, 'status 0');
  await page.keyboard.press('Control+c');
  await run('exit 3', 'exit');
  await page.getByText('The shell has exited with code 3').waitFor();
  const { out: history } = await fleet.idunn('history', 'cafe', '--json');
  return [
    claim('a terminal takes Ctrl-C, a long paste and a new size, and shows coloured text', isColoured && isText),
    claim('the history has each terminal, and no keys', history.includes('onPage') && !history.includes('flood')),
  ];
}

async function readLogs(page: Page, url: string, { look }: JobsContext): Promise<Claim[]> {
  const log = page.getByRole('log');
  await page.goto('/services/cafe?tab=log');
  await page.getByText(/\d+ health checks hidden/).waitFor();
  await log.getByText('listening').waitFor();
  const isQuiet = !(await log.innerText()).includes('GET');
  await fetch(url, { headers: { guest: 'ada' } });
  await fetch(`${url}/order`);
  for (const line of ['GET / 200 ada', 'GET / 429']) await log.getByText(line).waitFor();
  await look('logs');
  await page.getByLabel('Show health checks').click();
  await page.getByText(/lines, following(?! ·)/).waitFor();
  await page.getByLabel('Errors only').click();
  await log.filter({ hasText: 'TypeError', hasNotText: 'listening' }).getByText('server.mjs').waitFor();
  await page.getByLabel('Contains').fill('(OAT');
  await press(page, 'Search');
  const match = await log.locator('[data-mark=error] mark').innerText();
  await look('search');
  return [
    claim('the log hides passed health checks, but no visitor and no failed check', isQuiet),
    claim('errors are found with their stack traces, and a match is highlighted', match === '(oat'),
  ];
}

/** An invited admin opens a terminal at the dashboard's domain, and loses it with the role. */
async function useBehindDomain(context: JobsContext): Promise<void> {
  const { fleet } = context;
  await fleet.idunn('dashboard', 'domain', 'idunn.example.localhost');
  const invitation = (await fleet.idunn('people', 'invite', 'ada', '--role', 'admin')).out.trim();
  const { page } = await openDevice(context, invitation);
  await page.goto(invitation);
  await press(page, 'Create a passkey');
  await page.getByRole('button', { name: 'Account of ada' }).waitFor();
  await page.goto('/services/cafe?tab=terminal');
  const whenLeft = await (await openShell(page)).startJobs();
  await page.reload();
  await whenLeft();
  const whenRemoved = await (await openShell(page)).startJobs();
  await fleet.idunn('people', 'remove', 'ada');
  await whenRemoved();
  await fleet.idunn('dashboard', 'domain', '--remove');
}

export const jobs: PageJobs = async (context) => {
  const { fleet, scope, open, look } = context;
  const url = await addCafe(fleet);
  if (!NO_PEBBLE) {
    appendFileSync(join(fleet.directory, 'fleet.toml'), (await startPebble(scope, sitePorts(fleet))).fleetTable);
    // The dashboard's domain joins this binding's address, and so stays on loopback.
    await addSite(fleet, 'shop', ['shop.example.localhost'], true);
  }
  await fleet.daemon();
  const [{ page, complaints }, { code, outcome }] = await Promise.all([open(), fleet.up('cafe')]);
  if (code !== 0) throw new Error(JSON.stringify(outcome));
  const claims = [...(await useTerminal(page, context)), ...(await readLogs(page, url, context))];

  await page.goto('/services/ghostlight?tab=terminal');
  await press(page, 'Open terminal');
  await page.getByText('A terminal needs a running app').waitFor();
  if (IS_ROOT) {
    await fleet.up('ghostlight');
    await press(page, 'Open terminal');
    await page.getByText('because it runs as root').waitFor();
    await look('root');
  }

  await page.goto('/services/cafe?tab=terminal');
  await page.getByLabel('Allow changes to the data').check();
  const whenGone = await (await openShell(page)).startJobs();
  await fleet.idunn('session', 'end', '--all');
  await whenGone();
  await page.goto('about:blank');
  // The browser reports each refusal, and each response that the session's end cut off.
  const expected = /^Failed to load resource.*(?: 401 |net::ERR_|\/ghostlight\/terminals\)$)/;
  complaints.push(...complaints.splice(0).filter((one) => !expected.test(one)));
  if (NO_PEBBLE) return { claims, requests: REQUESTS, skipped: [`a terminal behind the domain: ${NO_PEBBLE}`] };
  await fleet.up('shop');
  await useBehindDomain(context);
  return { claims, requests: REQUESTS };
};

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { NO_RELEASE, RELEASE, releasedRouter } from '../../tests/e2e/lib/released.ts';
import { LOADS, type LoadName } from './loads.ts';
import { type Contender, type Cost, costsOf, type Switching, switchingOf } from './measure.ts';
import { isInstalled, ON_LOAD_CORE, residentMib, run } from './programs.ts';
import { haproxy, haproxyDriver, idunn, kamalProxy, nginx, nginxDriver, type Starter } from './proxies.ts';
import { startServices } from './services.ts';
import { tablesOf } from './tables.ts';

const PEERS: Readonly<Record<string, Starter>> = {
  nginx,
  'nginx-driver': nginxDriver,
  haproxy,
  'haproxy-driver': haproxyDriver,
  'kamal-proxy': kamalProxy,
  [RELEASE]: idunn(releasedRouter),
};
const PARTS = [...Object.keys(LOADS), 'switch'];
const USAGE = `Measures the router beside its peers. Needs root and two cores.
usage: npm run bench:router -- [--loads ${PARTS.join()}]
         [--peers ${Object.keys(PEERS).join()}] [--rounds 5] [--unpinned] [--json]`;

function stop(message: string, code: number = 2): never {
  console.error(message);
  process.exit(code);
}

function readOptions(): { loads: string[]; peers: string[]; rounds: number; json: boolean } {
  try {
    const { values } = parseArgs({
      options: {
        loads: { type: 'string', default: PARTS.join() },
        peers: { type: 'string', default: Object.keys(PEERS).join() },
        rounds: { type: 'string', default: '5' },
        unpinned: { type: 'boolean', default: false },
        json: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    });
    const [loads, peers, rounds] = [values.loads.split(','), values.peers.split(','), Number(values.rounds)];
    const isKnown = loads.every((load) => PARTS.includes(load)) && peers.every((peer) => Object.hasOwn(PEERS, peer));
    if (values.help) stop(USAGE, 0);
    return isKnown && rounds >= 1 ? { loads, peers, rounds, json: values.json } : stop(USAGE);
  } catch {
    return stop(USAGE);
  }
}

/** kamal-proxy listens on every address, so all runs in a network of its own; every process ends with the first. */
function runInNamespaces(): never {
  if (process.getuid?.() !== 0) stop('The benchmark makes namespaces: run it as root.');
  if (!['wrk', 'h2load', 'haproxy', 'ip'].every(isInstalled)) {
    stop('Programs are missing: apt-get install wrk nghttp2-client haproxy nginx-light iproute2');
  }
  const directory = mkdtempSync(join(tmpdir(), 'idunn-bench-'));
  const again = [...ON_LOAD_CORE, process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  // The benchmark inside ends at an interrupt; this process stays to remove its files.
  process.on('SIGINT', () => undefined);
  const { status } = spawnSync('unshare', ['--net', '--pid', '--fork', '--kill-child', '--mount-proc', ...again], {
    stdio: 'inherit',
    env: { ...process.env, TMPDIR: directory, IDUNN_BENCH_INSIDE: 'yes' },
  });
  rmSync(directory, { recursive: true });
  process.exit(status ?? 1);
}

async function startProxies(peers: readonly string[]): Promise<readonly Contender[]> {
  // What is built, as it is installed: the reader of TypeScript takes memory of its own.
  const built = new URL('../../packages/router/dist/program.js', import.meta.url).href;
  const { routerProgram } = (await import(built)) as { routerProgram: () => readonly string[] };
  const chosen = Object.entries(PEERS).filter(([name]) => {
    const lack = name === RELEASE ? NO_RELEASE : !isInstalled(name.replace('-driver', '')) && 'it is not on the PATH';
    if (peers.includes(name) && lack !== false) console.error(`${name} is left out: ${lack}`);
    return peers.includes(name) && lack === false;
  });
  const all: Contender[] = [];
  for (const [name, starter] of [['router', idunn(routerProgram)] as const, ...chosen]) {
    const port = 8_000 + 10 * all.length;
    all.push({ name, port, ...(await starter(mkdtempSync(join(tmpdir(), 'proxy-')), port)) });
  }
  return all;
}

const { loads, peers, rounds, json } = readOptions();
if (process.env['IDUNN_BENCH_INSIDE'] === undefined) runInNamespaces();
process.on('SIGINT', () => process.exit(130));
await run(['ip', 'link', 'set', 'lo', 'up']);
await startServices(tmpdir());
const all = await startProxies(peers);
const costs: Record<string, readonly (Cost | null)[]> = {};
for (const load of loads.filter((name): name is LoadName => name !== 'switch')) {
  console.error(`load ${load}`);
  costs[load] = await costsOf(all, load, rounds);
}
const memory = all.map(({ pid }) => residentMib(pid));
const switching: Switching[] = [];
for (const proxy of loads.includes('switch') ? all : []) {
  console.error(`switches of ${proxy.name}`);
  switching.push(await switchingOf(proxy));
}
const results = { proxies: all.map(({ name }) => name), costs, residentMib: memory, switching };
console.log(json ? JSON.stringify(results) : tablesOf(results));
process.exit(0);

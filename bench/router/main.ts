import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { NO_RELEASE, RELEASE, releasedRouter } from '../../tests/e2e/lib/released.ts';
import { pairVersions } from '../deploy/pairs.ts';
import { BASELINE } from '../lib/baseline.ts';
import type { Figure, Outcome } from '../lib/benchmark.ts';
import { resultOf } from '../lib/result.ts';
import { tablesOf } from '../lib/tables.ts';
import { LOADS, type LoadName } from './loads.ts';
import { SAMPLING, samplingClaims } from './logins.ts';
import { type Contender, costsOf, switchingOf } from './measure.ts';
import { isInstalled, lack, ON_LOAD_CORE, residentMib, run } from './programs.ts';
import { floor, haproxy, haproxyDriver, idunn, kamalProxy, nginx, nginxDriver, type Starter } from './proxies.ts';
import { startServices } from './services.ts';

/** What is built, as it is installed: the reader of TypeScript takes memory of its own. */
async function routerOf(checkout: string, settings?: Parameters<typeof idunn>[1]): Promise<Starter> {
  const built = pathToFileURL(join(checkout, 'packages/router/dist/program.js')).href;
  const { routerProgram } = (await import(built)) as { routerProgram: () => readonly string[] };
  return idunn(routerProgram, settings);
}

const CHECKOUT = join(import.meta.dirname, '../..');
const OTHER = BASELINE === null ? {} : { [BASELINE.commit]: await routerOf(BASELINE.checkout) };
const PEERS: Readonly<Record<string, Starter>> = {
  nginx,
  'nginx-driver': nginxDriver,
  haproxy,
  'haproxy-driver': haproxyDriver,
  'kamal-proxy': kamalProxy,
  floor,
  [SAMPLING]: await routerOf(CHECKOUT, { sampleLogins: true }),
  [RELEASE]: idunn(releasedRouter),
  ...OTHER,
};
const PARTS = [...Object.keys(LOADS), 'switch'];
const USAGE = `Measures the router beside its peers. Needs root and two cores.
usage: npm run bench:router -- [--loads ${PARTS.join()}]
         [--peers ${Object.keys(PEERS).join()}] [--rounds 3] [--unpinned] [--json]`;

function stop(message: string, code: number = 2): never {
  console.error(message);
  process.exit(code);
}

function readOptions(): { loads: string[]; peers: string[]; rounds: number; json: boolean } {
  try {
    const { values } = parseArgs({
      options: {
        loads: { type: 'string', default: PARTS.join() },
        peers: { type: 'string', default: ['nginx,haproxy,kamal-proxy,floor', ...Object.keys(OTHER)].join() },
        rounds: { type: 'string', default: '3' },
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
  const lacking = lack();
  if (lacking !== undefined) stop(`The benchmark cannot run: ${lacking}`);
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

const RUN_ON_NODE = ['Idunn', SAMPLING, 'floor', RELEASE, ...Object.keys(OTHER)];

/** Why this peer cannot take part, if so. */
function lackOf(peer: string): string | false {
  if (peer === RELEASE) return NO_RELEASE;
  return !RUN_ON_NODE.includes(peer) && !isInstalled(peer.replace('-driver', '')) && 'it is not on the PATH';
}

async function startProxies(peers: readonly string[]): Promise<readonly Contender[]> {
  const chosen = Object.entries(PEERS).filter(([name]) => peers.includes(name));
  // nginx comes first, so that each ratio is a multiple of nginx.
  const order = chosen.toSpliced(peers.includes('nginx') ? 1 : 0, 0, ['Idunn', await routerOf(CHECKOUT)]);
  const all: Contender[] = [];
  for (const [name, starter] of order) {
    const port = 8_000 + 10 * all.length;
    const running = await starter(mkdtempSync(join(tmpdir(), 'proxy-')), port);
    all.push({ name, port, warmsUp: RUN_ON_NODE.includes(name), ...running });
  }
  return all;
}

async function contest(): Promise<Outcome> {
  await run(['ip', 'link', 'set', 'lo', 'up']);
  await startServices(tmpdir());
  const absent = peers.filter((peer) => lackOf(peer) !== false);
  const all = await startProxies(peers.filter((peer) => !absent.includes(peer)));
  const figures: Figure[] = [];
  for (const load of loads.filter((name): name is LoadName => name !== 'switch')) {
    console.error(`load ${load}`);
    figures.push(...(await costsOf(all, load, rounds)));
  }
  const proxies = all.filter(({ switchTo }) => switchTo !== null);
  for (const { name: of, pid } of proxies) {
    figures.push({ name: 'resident memory after the loads', of, unit: 'MiB', samples: [residentMib(pid)] });
  }
  for (const proxy of loads.includes('switch') ? proxies : []) {
    console.error(`switches of ${proxy.name}`);
    figures.push(...(await switchingOf(proxy)));
  }
  const HAProxy = /version ([\d.]+)/.exec(await run(['haproxy', '-v']))?.[1] ?? 'unknown';
  const conditions = absent.map((peer) => `${peer} is left out: ${lackOf(peer)}.`);
  return { figures, versions: { ...pairVersions(), HAProxy }, conditions, claims: await samplingClaims(all, figures) };
}

const { loads, peers, rounds, json } = readOptions();
if (process.env['IDUNN_BENCH_INSIDE'] === undefined) runInNamespaces();
process.on('SIGINT', () => process.exit(130));
const asTables = async (): Promise<string> =>
  tablesOf(await resultOf('router', { about: USAGE, run: contest }, { quick: false, note: console.error }));
console.log(json ? JSON.stringify(await contest()) : await asTables());
process.exit(0);

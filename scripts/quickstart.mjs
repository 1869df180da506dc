// Takes a fresh clone to a running service, on a machine with only Git, Node 20 or newer and npm.
// Everything it makes is under .quickstart/, but for what could not work there and is named when it is made elsewhere;
// running it again is harmless; --stop ends all that it started.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, lstatSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { userInfo } from 'node:os';
import { delimiter, dirname, join, relative, resolve } from 'node:path';
import { almanacRepository, findPython } from './lib/almanac-source.mjs';
import { endFleet } from './lib/end-fleet.mjs';
import { freePorts, writeAlmanac, writeFleet } from './lib/fleet-files.mjs';
import { ghostlightRepository } from './lib/ghostlight-source.mjs';
import { OWN_NODE } from './lib/own-node.mjs';
import { prepareClone } from './lib/prepare-clone.mjs';
import { ROOT } from './lib/root.mjs';

const root = resolve(ROOT);
const inCheckout = join(root, '.quickstart');
const hash = createHash('sha256').update(root).digest('hex');
const uid = userInfo().uid;
/** For what cannot be in .quickstart/. */
const elsewhere = `/var/tmp/idunn-${uid}-${hash.slice(0, 8)}`;

/** A Unix socket's path has 107 bytes; the longest below the runtime directory takes 36 of them. */
const LONGEST_RUNTIME_BYTES = 71;

/** Where everything lies for a fleet that is kept in `work`. */
function placesIn(work) {
  const near = join(work, 'run');
  return {
    work,
    fleet: join(work, 'fleet'),
    runtime: Buffer.byteLength(near) <= LONGEST_RUNTIME_BYTES ? near : join(elsewhere, 'run'),
    // For root another user reads repositories, who has to get to them.
    read: uid !== 0 || isOpenToAll(root) ? work : elsewhere,
  };
}

/** Why Idunn would not follow a fleet in this checkout; `null` when it would. Needs the build. */
async function whyUntrusted() {
  const { PathTrust } = await import('@idunn/kernel/ownership');
  return (await new PathTrust().check(join(root, '.idunn.toml')))?.because ?? null;
}

function isOpenToAll(directory) {
  const open = (statSync(directory).mode & 0o001) !== 0;
  return open && (directory === dirname(directory) || isOpenToAll(dirname(directory)));
}

/** Anybody may make names there: what is there already has to be our own. */
function makeElsewhere() {
  mkdirSync(elsewhere, { recursive: true, mode: 0o755 });
  const status = lstatSync(elsewhere);
  if (!status.isDirectory() || status.uid !== uid) throw new Error(`${elsewhere} belongs to somebody else.`);
}

/** The repository's own Node comes first, for the programs and for what they start. */
const environment = { ...process.env, PATH: `${dirname(OWN_NODE)}${delimiter}${process.env.PATH}` };

function run(what, program, words) {
  const { status, error } = spawnSync(program, words, { cwd: root, env: environment, stdio: 'inherit' });
  if (error !== undefined) throw new Error(`${what}: ${error.message}`);
  return status ?? 1;
}

const idunn = (fleet, ...words) =>
  run('idunn', OWN_NODE, [join(root, 'packages/cli/bin/idunn.mjs'), '--fleet', fleet, ...words]);

/** As people would type it from here. */
const place = (path) => (path.startsWith(inCheckout) ? relative(root, path) : path);

const step = (text) => console.log(`\n── ${text}`);

async function start() {
  step('tools and dependencies');
  await prepareClone();
  step('building Idunn');
  if (run('tsc', join(root, 'node_modules/.bin/tsc'), ['-b']) !== 0) throw new Error('Idunn could not be built.');
  if (run('node', join(root, 'node_modules/.bin/node'), ['scripts/page.mjs']) !== 0) {
    throw new Error('The page could not be built.');
  }
  step('a fleet with one service, ghostlight');
  const untrusted = await whyUntrusted();
  const places = placesIn(untrusted === null ? inCheckout : elsewhere);
  const { work, fleet, runtime, read } = places;
  // Nobody else may write a fleet. What git reads as another user, that user has to be able to read.
  process.umask(uid === 0 ? 0o022 : process.umask(0o077) | 0o022);
  const isWhole = [runtime, read].every((path) => path.startsWith(inCheckout));
  if (!isWhole) makeElsewhere();
  mkdirSync(work, { recursive: true });
  // Git's objects are in there; what is private below it has a mode of its own.
  if (read === work) chmodSync(work, 0o755);
  mkdirSync(runtime, { recursive: true, mode: 0o700 });
  if (untrusted !== null) console.log(`the fleet is in ${fleet}: ${untrusted}`);
  if (dirname(runtime) !== work) console.log(`sockets are in ${runtime}: the path of ${work} is too long`);
  if (read !== work)
    console.log(`repositories are in ${read}: git does not run as root, and ${root} is closed to others`);
  const repository = join(read, 'repos/ghostlight');
  const commit = ghostlightRepository(repository);
  const ports = await freePorts(Number.parseInt(hash.slice(0, 6), 16));
  const id = `quickstart-${hash.slice(0, 6)}`;
  const cache = join(read, 'cache');
  writeFleet({ fleet, id, work, runtime, cache, repository, minimumRevision: commit, ports });
  step('the daemon');
  if (idunn(fleet, 'daemon', '--detach') !== 0) throw new Error('The daemon did not come up.');
  step('idunn up ghostlight');
  const outcome = idunn(fleet, 'up', 'ghostlight');
  if (outcome !== 0) process.exit(outcome);
  const almanac = startAlmanac(places, ports.to);
  const used = [...(untrusted === null ? ['.quickstart/'] : []), ...(isWhole ? [] : [elsewhere])];
  console.log(`
Ghostlight is up. Look at its world:  ${urlOf(fleet, 'ghostlight')}
${almanac}

Try next, from this directory:${untrusted === null ? '' : `\n  export IDUNN_FLEET=${fleet}`}
  npx idunn status                  what is expected, present and ready
  npx idunn history ghostlight      what happened, and who asked for it
  npx idunn up ghostlight           again: nothing to do. Change a file in
                                    ${place(repository)}, commit it, and deploy under load
  npx idunn open                    see and operate all of it in your browser

Everything is in ${used.join(' and ')}; npm run quickstart -- --stop ends it.`);
}

/** The example that knows nothing of Idunn. Answers the line that says how it went. */
function startAlmanac({ work, fleet, read }, port) {
  step('idunn up almanac');
  const python = findPython();
  if (python === null) {
    console.log('skipped: almanac is written in Python, and there is no Python 3.9 or newer here');
    return 'Almanac, the example that knows nothing of Idunn, was skipped: it needs Python 3.';
  }
  const repository = join(read, 'repos/almanac');
  const commit = almanacRepository(repository);
  writeAlmanac({ fleet, work, repository, minimumRevision: commit, python, port });
  const outcome = idunn(fleet, 'up', 'almanac');
  if (outcome !== 0) process.exit(outcome);
  return `Almanac, which knows nothing of Idunn:  ${urlOf(fleet, 'almanac')}entries`;
}

/** The stable route, as the binding names it: it was picked once and is kept. */
function urlOf(fleet, target) {
  const binding = readFileSync(join(fleet, `bindings/${target}.toml`), 'utf8');
  const [, host, port] = /^listen = \{ host = "([^"]+)", port = (\d+) \}/m.exec(binding) ?? [];
  return `http://${host}:${port}/`;
}

async function stop() {
  const ended = await endFleet(placesIn(inCheckout));
  if (lstatSync(elsewhere, { throwIfNoEntry: false })?.uid === uid)
    ended.push(...(await endFleet(placesIn(elsewhere))));
  for (const { what, pid, forced } of ended) console.log(`ended ${what} ${pid}${forced ? ' by force' : ''}`);
  if (ended.length === 0) console.log('nothing of the quickstart was running');
}

try {
  const [word, ...more] = process.argv.slice(2);
  if (word === undefined) await start();
  else if (word === '--stop' && more.length === 0) await stop();
  else if (word === '--help')
    console.log(
      'npm run quickstart           build, start and deploy\nnpm run quickstart -- --stop end all that it started',
    );
  else throw new Error(`unknown: ${[word, ...more].join(' ')}; the quickstart takes nothing, --stop or --help`);
} catch (error) {
  console.error(`\nquickstart: ${error.message}`);
  process.exitCode = 1;
}

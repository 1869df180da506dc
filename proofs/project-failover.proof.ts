import { NO_COMPOSE_HOST, noImages } from '../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { NO_PEBBLE } from '../tests/e2e/lib/pebble.ts';
import { NO_REGION } from '../tests/e2e/lib/region.ts';
import { type FileSystem, noDisk } from './lib/large-data/disk.ts';
import { staleAnswers } from './lib/project-failover/clients.ts';
import { lightWrites, quiet } from './lib/project-failover/costs.ts';
import { DOMAIN, IMAGES, NAME } from './lib/project-failover/files.ts';
import { StoreWatch } from './lib/project-failover/kernel.ts';
import { drain, moveOutside } from './lib/project-failover/moves.ts';
import { bucketAway, daemonKilled } from './lib/project-failover/outages.ts';
import { cutDuringMigration, powerCuts, replacement } from './lib/project-failover/power-cuts.ts';
import { bootSite, CLONE, fill, oldData, plainRestartMs } from './lib/project-failover/site.ts';
import { type RegionEvent, Stage } from './lib/project-failover/stage.ts';
import type { Proof, ProofRun } from './lib/proof.ts';
import { lastWords } from './lib/region/stage.ts';
import { withScope } from './lib/stage.ts';

/** In the order in which they run. A power cut follows each outage, and so proves the copy that has caught up. */
const IN_REGION: Readonly<Record<string, RegionEvent>> = {
  drains: drain,
  light: lightWrites,
  quiet,
  bucket: bucketAway,
  daemon: daemonKilled,
  cuts: powerCuts,
  migration: cutDuringMigration,
  replacement,
};
/** How often each event happens. For `light`, `quiet` and `bucket`, it is for how many seconds. */
const COUNTS = {
  moves: 2,
  drains: 10,
  light: 120,
  quiet: 120,
  bucket: 300,
  daemon: 1,
  cuts: 4,
  migration: 1,
  replacement: 1,
};
const QUICK_COUNTS = { drains: 1, cuts: 1 };
const LEAST_WRITES = 50;

const FILE_SYSTEM: FileSystem = process.env['IDUNN_FILE_SYSTEM']?.toLowerCase() === 'ext4' ? 'ext4' : 'XFS';

export const proof: Proof = {
  name: 'project-failover',
  promise: 'A Compose project moves without a failed request, and survives its machine with the loss that was said.',
  skip: NO_REGION || NO_PEBBLE || NO_COMPOSE_HOST || noImages(...IMAGES) || noDisk(FILE_SYSTEM),
  run: (run) => withScope((scope) => measure(scope, run)),
};

/** `IDUNN_EVENTS=drains=2,cuts` has two drains, and the usual number of power cuts. */
function chosenCounts(isQuick: boolean): ReadonlyMap<string, number> {
  const usual = new Map(Object.entries(COUNTS));
  const words = process.env['IDUNN_EVENTS']?.split(',').map((word) => word.split('='));
  if (words === undefined) return isQuick ? new Map(Object.entries(QUICK_COUNTS)) : usual;
  const chosen = new Map(words.map(([name = '', count]) => [name, Number(count ?? usual.get(name))]));
  if ([...chosen].every(([name, count]) => usual.has(name) && Number.isInteger(count) && count > 0)) return chosen;
  throw new Error(`IDUNN_EVENTS takes some of ${[...usual.keys()].join(',')}, each alone or as NAME=COUNT.`);
}

async function measure(scope: Scope, { quick, note }: ProofRun): ReturnType<Proof['run']> {
  const counts = chosenCounts(quick);
  const moves = counts.get('moves') ?? 0;
  const hasRegion = [...counts.keys()].some((name) => name in IN_REGION);
  if (hasRegion && moves % 2 === 1) throw new Error('The region needs an even number of moves, which end on web1.');
  const dataBytes = Number(process.env['IDUNN_DATA_MB'] ?? 100) * 1e6;
  const names = [
    'web1',
    ...(hasRegion ? ['web2'] : []),
    ...(moves > 0 ? ['web3'] : []),
    ...(counts.has('replacement') ? ['spare'] : []),
  ];
  const stage = new Stage(await bootSite(scope, { names, fileSystem: FILE_SYSTEM, dataBytes }), note);
  scope.after(async () => {
    stage.clients.hangUp();
    await stage.clients.stop();
  });

  async function everything(): Promise<true> {
    await goLive(stage, dataBytes);
    const before = await oldData(stage.site.host('web1'));
    stage.clients.start();
    if (moves > 0) await moveOutside(stage, moves);
    if (hasRegion) await inRegion(scope, stage, counts, before);
    const { thumbnails, reports } = await stage.audit();
    stage.claim('the clients, the worker and the job all wrote', thumbnails >= LEAST_WRITES && reports > 0);
    return true;
  }
  const hasEnded = await everything().catch(async (error: unknown) => {
    note(String(error));
    for (const host of stage.site.hosts) note(await lastWords(host));
  });

  stage.claim('the proof ran to its end', hasEnded === true);
  stage.claim('no row lacked its upload, its thumbnail or its entry in Redis', stage.torn.size === 0);
  const { figures, clients, torn, aimsMissed, claims } = stage;
  return {
    figures: { fileSystem: FILE_SYSTEM, ...figures, writes: clients.writes.length, torn: torn.size, aimsMissed },
    claims,
  };
}

async function goLive(stage: Stage, dataBytes: number): Promise<void> {
  const web1 = stage.site.host('web1');
  stage.plainRestartMs = await plainRestartMs(web1);
  const daemons = stage.site.hosts.filter(({ name }) => name !== 'web3');
  await Promise.all(daemons.map((host) => host.sh('idunn setup --yes')));
  await web1.sh(
    `idunn up ${NAME} --yes --allow-root --domain ${DOMAIN} --agree-to-terms
    idunn job add ${NAME} report --schedule '* * * * *' --in app -- node report.mjs`,
    { directory: CLONE },
  );
  stage.clients.addresses = [web1.address];
  const dataMb = Math.round((await fill(web1, dataBytes)) / 1e6);
  stage.report('project', { dataMb, plainRestartMs: stage.plainRestartMs });
}

async function inRegion(scope: Scope, stage: Stage, counts: ReadonlyMap<string, number>, before: string) {
  stage.report('entry', await stage.underWrites(() => stage.enterRegion()));
  const [watch, first] = [new StoreWatch(stage.site.hosts), stage.clients.exchanges.length];
  scope.after(async () => watch.stop());
  for (const [name, event] of Object.entries(IN_REGION)) {
    const count = counts.get(name);
    if (count !== undefined) await event(stage, count, watch);
    stage.clients.start();
  }
  const twoWriters = watch.twoWriters + staleAnswers(stage.clients.exchanges.slice(first));
  stage.report('region', { twoWriters, freezes: watch.freezes.length, longestFreezeMs: watch.longestFreezeSince(0) });
  const hasMoved = ['drains', 'cuts', 'migration'].some((name) => counts.has(name));
  const homes = 1 + Number(hasMoved) + Number(counts.has('replacement'));
  stage.claim('the project never ran on two machines', twoWriters === 0 && watch.hostsSeen.size === homes);
  stage.claim('the old data kept its content, owners and modes', (await oldData(stage.home)) === before);
}

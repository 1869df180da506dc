import { fleetProcesses } from '../scripts/lib/end-fleet.mjs';
import { type Fleet, IDUNN, makeFleet } from '../tests/e2e/lib/fleet.ts';
import {
  builtRelease,
  lacksRelease,
  RELEASES,
  type Release,
  releasedCommand,
  runByRelease,
  vendorReleasedSdk,
} from '../tests/e2e/lib/released.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { journal, json } from '../tests/e2e/lib/world.ts';
import { type JournalEvent, judge } from './lib/judge.ts';
import { Load } from './lib/load.ts';
import { claim, type Proof, type ProofRun, round, spread } from './lib/proof.ts';
import { portOf, withScope } from './lib/stage.ts';
import { addWrapped, judgeEntries, NOTES } from './lib/wrapped.ts';

/** Ghostlight embeds the released SDK from first to last; notes knows nothing of Idunn. */
const TARGETS = ['ghostlight', NOTES.target];
const PROGRAMS = ['daemon', 'router', 'observer', 'attendant'] as const;

export const proof: Proof = {
  name: 'upgrade',
  promise: 'This build takes over a fleet of each release under load, touches no workload, and goes on deploying.',
  skip: RELEASES.map(lacksRelease).find((why) => why !== false) ?? false,
  run: (options) =>
    withScope(async (scope) => {
      // A build blocks this process, which must not happen under load.
      for (const release of RELEASES) builtRelease(release);
      // The fleets mostly wait, so they run side by side.
      const runs = RELEASES.map(async (release) => {
        const note = (text: string): void => options.note(`${release}: ${text}`);
        return { release, ...(await upgrade(await makeFleet(scope), release, { ...options, note })) };
      });
      // If one fails, the scope must not end while the other still starts programs.
      await Promise.allSettled(runs);
      const results = await Promise.all(runs);
      return {
        figures: Object.fromEntries(
          results.flatMap(({ release, figures }) =>
            Object.entries(figures).map(([name, value]) => [`${release}.${name}`, value]),
          ),
        ),
        claims: results.flatMap(({ release, claims }) =>
          claims.map((one) => claim(`${release}: ${one.says}`, one.holds)),
        ),
      };
    }),
};

async function upgrade(fleet: Fleet, release: Release, { quick, note }: ProofRun): ReturnType<Proof['run']> {
  const ports = [portOf(fleet), portOf(fleet) + 19] as const;
  const served = () => Promise.all(ports.map((port) => json<{ pid: number }>(`http://127.0.0.1:${port}`, '/version')));
  const rounds = quick ? 1 : 10;
  await runByRelease(fleet, release);
  await vendorReleasedSdk(fleet, release);
  const { database } = await addWrapped(fleet, NOTES, ports[1]);
  await fleet.daemon();
  await deploy(fleet, 1);
  note(`the release runs ${TARGETS.join(' and ')}`);

  await using ends = new AsyncDisposableStack();
  const stop = async (running: Load): Promise<void> => void (await running.stop());
  const load = { clients: quick ? 6 : 20, restMs: 50, name: 'upgrade' };
  const paths = { post: '/entries', read: '/version' };
  const embedded = ends.adopt(new Load({ ...load, port: ports[0] }), stop);
  const attended = ends.adopt(new Load({ ...load, port: ports[1], paths }), stop);
  const before = await served();
  const begunMs = performance.now();
  const exchanged = await exchange(fleet, release, note);
  const exchangeMs = round(performance.now() - begunMs);
  const ackedInExchange = Math.min(embedded.acked, attended.acked);
  await forEachTarget(fleet, 'verify');
  const pidsUnchanged = (await served()).every(({ pid }, index) => pid > 0 && pid === before[index]?.pid);
  const returned = quick ? [] : [await backAndForward(fleet, release)];

  // A restart launches what the release planned and sealed.
  await forEachTarget(fleet, 'restart');
  const restarted = await served();
  for (let version = 2; version <= rounds + 1; version++) await deploy(fleet, version);
  const replaced = (await served()).every(
    ({ pid }, index) => new Set([before[index]?.pid, restarted[index]?.pid, pid]).size === 3,
  );
  const reports = await Promise.all([embedded.stop(), attended.stop()]);
  const events = judge((await journal(fleet.url)) as JournalEvent[], reports[0].acked);
  const entries = judgeEntries(database, reports[1].acked);
  const failures = reports.flatMap((report) => [...report.failures, ...report.strays]);
  for (const failure of failures.slice(0, 5)) note(`failed: ${failure}`);
  const [lost, doubled] = [events.lost + entries.lost, events.doubled + entries.doubled];
  return {
    figures: {
      exchanged,
      exchangeMs,
      pidsUnchanged,
      deploys: rounds * TARGETS.length,
      requests: reports[0].requests + reports[1].requests,
      acked: embedded.acked + attended.acked,
      failed: failures.length,
      lost,
      doubled,
      latencyMs: spread(reports.flatMap(({ latenciesMs }) => latenciesMs)),
    },
    claims: [
      claim(`${PROGRAMS.join(', ')}: each was exchanged`, exchanged.length === PROGRAMS.length),
      ...returned.map((holds) => claim('after --back, the daemon of the release ran and restarted both', holds)),
      claim('both workloads kept their pids across the exchange', pidsUnchanged),
      claim('both wrote enough during the exchange to show it', ackedInExchange >= 100),
      claim('the new daemon then restarted and deployed both', replaced),
      claim('no request failed on its first try', failures.length === 0),
      claim('no acknowledged write was lost', lost === 0),
      claim('no write was doubled', doubled === 0),
      claim('the hash chain is intact and epochs only rise', events.chainIntact && events.epochsRise),
      claim('only restarts and deployments moved the lease', events.epochs === rounds + 2 + returned.length),
    ],
  };
}

/** Runs `idunn upgrade`, which waits until the old programs are replaced. Answers those that now run other files. */
async function exchange(fleet: Fleet, release: Release, note: ProofRun['note']): Promise<readonly string[]> {
  const old = await programsOf(fleet);
  if (old.daemon?.script?.startsWith(builtRelease(release)) !== true) throw new Error(`no daemon of ${release} runs`);
  fleet.command = IDUNN;
  await idunn(fleet, 'upgrade');
  await until(
    () => processesOf(fleet).flatMap(({ pid }) => PROGRAMS.filter((name) => old[name]?.pid === pid)),
    (left) => left.length === 0,
  );
  const now = await programsOf(fleet);
  note(PROGRAMS.map((name) => `${name} ${old[name]?.pid} → ${now[name]?.pid}`).join(', '));
  return PROGRAMS.filter((name) => old[name] && now[name] && old[name].script !== now[name].script);
}

/** The first release replaces no router, so it must get on with the new one. Answers whether its daemon ran. */
async function backAndForward(fleet: Fleet, release: Release): Promise<boolean> {
  // On a busy machine the exchange of the helpers leaves an incident in the history. Only the older two may forget it.
  await idunn(
    fleet,
    'upgrade',
    '--back',
    ...(['a3f8b42', '56900372'].includes(release) ? ['--confirm', fleet.id] : []),
  );
  const script = (await programsOf(fleet)).daemon?.script;
  fleet.command = releasedCommand(release);
  await forEachTarget(fleet, 'verify');
  await forEachTarget(fleet, 'restart');
  fleet.command = IDUNN;
  await idunn(fleet, 'upgrade');
  return script?.startsWith(builtRelease(release)) === true;
}

const processesOf = ({ directory, runtime }: Fleet) => fleetProcesses({ fleet: directory, runtime });

/** Idunn's own programs, each with the file that it runs. The observer's lies in a release, named by its digest. */
async function programsOf(fleet: Fleet) {
  const version = await fleet.client.version();
  if (!version.ok) throw new Error(version.refusal.reason);
  const { pid, helpers } = version.value;
  const running = processesOf(fleet).map(({ pid, words }) => ({
    pid,
    script: words.find((word) => word.endsWith('.js')),
  }));
  const pids = [pid, helpers.routerPid, helpers.observerPid, helpers.attendantPid];
  const [daemon, router, observer, attendant] = pids.map((pid) => running.find((one) => one.pid === pid));
  return { daemon, router, observer, attendant };
}

async function deploy(fleet: Fleet, version: number): Promise<void> {
  await fleet.commit({ [`${NOTES.target}/${NOTES.file}`]: NOTES.text(version) });
  await forEachTarget(fleet, 'up');
}

/** Throws with the output of a command that fails. */
async function idunn(fleet: Fleet, ...words: readonly string[]): Promise<void> {
  const { code, out, err } = await fleet.idunn(...words);
  if (code !== 0) throw new Error(`idunn ${words.join(' ')} ended with ${code}:\n${out}${err}`);
}

async function forEachTarget(fleet: Fleet, command: string): Promise<void> {
  await Promise.all(TARGETS.map((target) => idunn(fleet, command, target)));
}

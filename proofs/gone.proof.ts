import { existsSync, readdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Removal } from '@idunn/client';
import { fleetProcesses } from '../scripts/lib/end-fleet.mjs';
import { addAttended } from '../tests/e2e/lib/attended.ts';
import type { Fleet } from '../tests/e2e/lib/fleet.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { ask, type Event, journal, json } from '../tests/e2e/lib/world.ts';
import { claim, type Proof } from './lib/proof.ts';
import { portOf, withFleet } from './lib/stage.ts';
import { filesOf, groupsOf, isListening, mentionsOf, OPERATORS, openFilesOf, workloadsOf } from './lib/traces.ts';

const TARGET = 'ghostlight';
/** The daemon is killed as the removal enters one of these phases, in turn. */
const DEATHS = ['removing', null, 'stopping', 'planned'] as const;
/** What the command names beside the history. One transaction, the removal's own, stays with the receipts. */
const NAMED = /^record (?:operation|receipts|release)$/;
/** How long a removal's last traces may take to go: incidents and stops are closed just after its outcome. */
const SETTLE_MS = 2_000;

export const proof: Proof = {
  name: 'gone',
  promise: 'After a removal, nothing of the service is left on the machine but what the command said it leaves.',
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const rounds = quick ? 2 : 12;
      await fleet.daemon();
      const neighbour = await addNeighbour(fleet);
      const before = await settled(fleet);
      const written: Event[] = [];
      const left: string[] = [];
      const said = new Set<string>();
      let [fewestSeen, lost, deaths] = [Number.POSITIVE_INFINITY, 0, 0];
      for (let round = 0; round < rounds; round += 1) {
        await live(fleet, round);
        const kept = new Set((await journal(fleet.url)).map(({ hash }) => hash));
        lost += written.filter(({ hash }) => !kept.has(hash)).length;
        written.push(await json<Event>(fleet.url, '/events', { id: `round-${round}`, text: 'kept' }));
        fewestSeen = Math.min(fewestSeen, (await remains(fleet, before)).length);
        const death = DEATHS[round % DEATHS.length] ?? null;
        for (const { what } of (await remove(fleet, death)).leaves) said.add(what);
        deaths += death === null ? 0 : 1;
        const found = await remainsSoon(fleet, before);
        left.push(...found);
        note(`round ${round + 1}: ${found.length} left${death === null ? '' : `; the daemon was killed in ${death}`}`);
      }
      const isUntouched = (await ask(neighbour.url, '/')).body === neighbour.pid;
      // It is attended, so the attendant has entries to forget too.
      await succeeds(fleet, 'remove', 'neighbour', '--confirm', 'neighbour');
      left.push(...recordsLeft(fleet, 'neighbour'), ...filesOf(fleet).filter((line) => line.includes('neighbour')));
      const ended = await fleet.idunn('fleet', 'remove', '--confirm', fleet.id);
      const running = fleetProcesses({ fleet: fleet.directory, runtime: fleet.runtime }).map(({ what }) => what);
      const leftOfFleet = [
        ...readdirSync(fleet.work).filter((name) => !OPERATORS.test(name)),
        ...groupsOf(fleet),
        ...running,
      ];
      const leaves = [...said].toSorted();
      return {
        figures: {
          removals: rounds + 1,
          daemonKills: deaths,
          fewestSeenBefore: fewestSeen,
          left,
          lost,
          leaves,
          leftOfFleet,
        },
        claims: [
          claim(`the search sees a service that is there (${fewestSeen} traces or more)`, fewestSeen > 20),
          claim(`no file, record, key, process, control group or route is left (${left.length})`, left.length === 0),
          claim('the command named what it leaves', leaves.join() === 'binding,fleet-logs,history,state'),
          claim(`deployed again under its name, it has every earlier write (${lost} lost)`, lost === 0),
          claim('the same process serves the neighbour throughout', isUntouched),
          claim(
            `the fleet is removed, and nothing of it is left (${leftOfFleet.length})`,
            ended.code === 0 && leftOfFleet.length === 0,
          ),
          claim(
            'the state outlasts the fleet',
            readdirSync(join(fleet.work, 'world')).length > 0 && existsSync(fleet.directory),
          ),
        ],
      };
    }),
};

async function succeeds(fleet: Fleet, ...words: readonly string[]): Promise<string> {
  const { code, out, err } = await fleet.idunn(...words);
  if (code !== 0) throw new Error(`idunn ${words.join(' ')} exited with ${code}: ${out}${err}`);
  return out;
}

/** Another service of the same fleet and repository, which the removals must leave alone. */
async function addNeighbour(fleet: Fleet): Promise<{ readonly url: string; readonly pid: string }> {
  const port = portOf(fleet) + 19;
  const serve = "createServer((_, answer) => answer.end(String(process.pid))).listen(process.argv[2], '127.0.0.1');";
  await addAttended(fleet, {
    target: 'neighbour',
    files: { 'server.mjs': `import { createServer } from 'node:http';\n${serve}\n` },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nprotocol = "http"\nrouted = true\nargs = [{ slot = "endpoint-port" }]',
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200\ntimeout_ms = 5000\nfreshness_ms = 30000',
    interpreter: { name: 'node', path: process.execPath },
    port,
  });
  await succeeds(fleet, 'up', 'neighbour');
  const url = `http://127.0.0.1:${port}`;
  return { url, pid: (await ask(url, '/')).body };
}

const tracesOf = (fleet: Fleet): readonly string[] => [...filesOf(fleet), ...groupsOf(fleet), ...workloadsOf(fleet)];

/** The machine without the service, once the observer and the neighbour each have their spare activation. */
async function settled(fleet: Fleet): Promise<ReadonlySet<string>> {
  const minted = (): number => filesOf(fleet).filter((line) => /run\/own\/.*\/launch\.json$/.test(line)).length;
  await until(minted, (count) => count === 4);
  // The router writes its access log in batches.
  await until(() => existsSync(join(fleet.work, 'logs/router.access/neighbour.log')), Boolean);
  return new Set(tracesOf(fleet).filter((line) => !line.includes(TARGET)));
}

/** A service with a past: two releases, a secret, a hold, and an exported build. */
async function live(fleet: Fleet, round: number): Promise<void> {
  await succeeds(fleet, 'up', TARGET);
  await fleet.commit({ 'round.txt': String(round) });
  await succeeds(fleet, 'up', TARGET);
  const secrets = join(fleet.repository, '.git/secrets.env');
  await writeFile(secrets, 'TOKEN=a-value-that-has-to-go\n', { mode: 0o600 });
  await succeeds(fleet, 'secret', 'import', TARGET, secrets);
  await succeeds(fleet, 'hold', 'engage', TARGET, '--reason', 'a stop that has to go too');
  const status = await fleet.client.status();
  const build = status.ok ? status.value.targets.find(({ target }) => target === TARGET)?.admitted?.build : undefined;
  if (!(await fleet.client.exportBuild(build ?? '')).ok) throw new Error('the build was not exported');
}

/** Answers what the command said it leaves. */
async function remove(fleet: Fleet, death: string | null): Promise<Removal> {
  const removing = succeeds(fleet, 'remove', TARGET, '--confirm', TARGET, '--json');
  const [out] = await Promise.all([removing, death === null ? null : killIn(fleet, death)]);
  return JSON.parse(out.split('\n')[0] ?? '') as Removal;
}

async function killIn(fleet: Fleet, phase: string): Promise<void> {
  const version = await fleet.client.version();
  if (!version.ok) throw new Error(version.refusal.reason);
  const enough = new AbortController();
  for await (const told of fleet.client.events({ target: TARGET, signal: enough.signal })) {
    if (told.kind !== 'event' || told.event.event !== 'phase' || told.event.phase !== phase) continue;
    process.kill(version.value.pid, 'SIGKILL');
    enough.abort();
  }
  await fleet.daemon();
}

/** All that is there now and was not before, and all that names the service. */
async function remains(fleet: Fleet, before: ReadonlySet<string>): Promise<readonly string[]> {
  // A look at the fleet must not bring anything back, such as a key for the binding that stayed.
  await fleet.client.status();
  return [
    ...tracesOf(fleet).filter((line) => !before.has(line)),
    ...recordsLeft(fleet, TARGET),
    ...openFilesOf(fleet),
    ...((await isListening(portOf(fleet))) ? ['the route'] : []),
  ];
}

function recordsLeft(fleet: Fleet, target: string): readonly string[] {
  const records = mentionsOf(fleet, target).filter((line) => !NAMED.test(line));
  const removal = records.indexOf('record transaction');
  return records.filter((_, index) => index !== removal);
}

async function remainsSoon(fleet: Fleet, before: ReadonlySet<string>): Promise<readonly string[]> {
  for (const untilMs = performance.now() + SETTLE_MS; ; await pause(100)) {
    const found = await remains(fleet, before);
    if (found.length === 0 || performance.now() > untilMs) return found;
  }
}

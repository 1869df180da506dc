import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import type { AdoptionAnswer } from '@idunn/client';
import { bootNotesUnit, type NotesUnit, type Runner } from '../tests/e2e/lib/notes-unit.ts';
import { NO_SERVER, type Server } from '../tests/e2e/lib/server.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { claim, type Proof, round } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const CLIENTS = 4;
const REST_MS = 20;

/** Clients that write all the time, and never send a note twice. */
function beginLoad(notes: NotesUnit) {
  const acked: { readonly note: string; readonly runner: Runner; readonly atMs: number }[] = [];
  const stop = new AbortController();
  let sent = 0;
  const clients = Array.from({ length: CLIENTS }, async () => {
    while (!stop.signal.aborted) {
      const note = `n${++sent}`;
      const runner = await notes.write(note);
      if (runner !== null) acked.push({ note, runner, atMs: performance.now() });
      await pause(REST_MS);
    }
  });
  return {
    acked,
    /** Waits until this side has acknowledged ten more writes. */
    async servedBy(runner: Runner): Promise<void> {
      const from = acked.length;
      await until(
        () => acked.slice(from).filter((one) => one.runner === runner).length,
        (count) => count >= 10,
      );
    },
    /** The time without an acknowledgement at the last change of sides. */
    lastGapMs(): number {
      const last = acked.findLastIndex(({ runner }) => runner !== acked.at(-1)?.runner);
      return round((acked[last + 1]?.atMs ?? 0) - (acked[last]?.atMs ?? 0));
    },
    async stop(): Promise<void> {
      stop.abort();
      await Promise.all(clients);
    },
  };
}

type Victim = 'command' | 'daemon' | 'machine';
/** Which way the command goes, the words of the step that it is in, and who dies there. */
type Death = readonly [way: 'in' | 'back', step: string, victim: Victim];

const QUICK: readonly Death[] = [
  ['back', 'bringing', 'command'],
  ['in', 'starting notes', 'daemon'],
];
const ALL: readonly Death[] = (['machine', 'daemon', 'command'] as const).flatMap((victim): Death[] => [
  ['back', 'bringing', victim],
  ['in', 'stopping', victim],
  ['back', 'starting notes.service', victim],
  ['in', 'copying', victim],
  ['in', 'starting notes', victim],
]);

/** Runs the command, and kills the victim `afterMs` into the step. Answers whether the step was reached. */
async function interrupt(server: Server, [way, step, victim]: Death, afterMs: number): Promise<boolean> {
  const line = `echo $$ >&2; exec idunn adopt notes --yes ${way === 'back' ? '--back' : ''}`;
  const [program, ...words] = server.words(['sh', '-c', line]);
  const child = spawn(program, words, { stdio: ['ignore', 'ignore', 'pipe'] });
  const ended = once(child, 'exit');
  let pid: string | undefined;
  let reached = false;
  for await (const said of createInterface({ input: child.stderr })) {
    pid ??= said;
    if (reached || !said.includes(step)) continue;
    reached = true;
    await pause(afterMs);
    if (victim === 'machine') await server.reboot('power-cut');
    else if (victim === 'command') await server.run(['sh', '-c', `kill -KILL ${pid}`]);
    else await server.sh('kill -KILL "$(systemctl show --value --property=MainPID "idunn*.service")"');
  }
  await ended;
  return reached;
}

export const proof: Proof = {
  name: 'adopt',
  promise: 'A systemd service moves to Idunn and back under writes, through kills and a reboot, and loses no write.',
  skip: NO_SERVER,
  run: ({ quick, note }) =>
    withScope(async (scope) => {
      const notes = await bootNotesUnit(scope);
      const { server } = notes;
      const load = beginLoad(notes);
      scope.after(() => load.stop());
      const adopt = async (...words: readonly string[]): Promise<AdoptionAnswer> => {
        const { out } = await server.run(['idunn', 'adopt', 'notes', '--yes', '--json', ...words]);
        const answer = JSON.parse(out) as AdoptionAnswer;
        note(`adopt ${words.join(' ')}: ${answer.outcome ?? 'refused'} ${answer.refusal?.reason ?? ''}`);
        return answer;
      };
      /** Waits until the record of the adoption rests or is gone. */
      const settled = () =>
        until(
          () => readFile(server.path('/var/lib/idunn/main/state/adoptions/notes.json'), 'utf8').catch(() => null),
          (text) => text === null || text.includes('"phase":"adopted"'),
        );
      /** As a person would: the same command again, until the wanted side serves. */
      const move = async (way: Death[0]): Promise<void> => {
        await until(
          () => adopt(...(way === 'in' ? [] : ['--back'])),
          ({ outcome, refusal }) =>
            way === 'in' ? outcome === 'adopted' : outcome === 'returned' || refusal?.code === 'adopt-not-open',
        );
        await load.servedBy(way === 'in' ? 'idunn' : 'systemd');
      };
      await server.run(['idunn', 'adopt', 'notes']);
      await server.sh('cd /opt/notes; git add .; git commit --quiet -m Recipe');
      const first = await adopt();
      await load.servedBy('idunn');
      const seenMs = load.lastGapMs();
      const deaths = quick ? QUICK : ALL;
      let reached = 0;
      for (const [index, death] of deaths.entries()) {
        const [way] = death;
        if ((await notes.runner()) === (way === 'in' ? 'idunn' : 'systemd')) await move(way === 'in' ? 'back' : 'in');
        // The unit can serve again before systemd has restarted a killed daemon.
        await until(
          () => server.run(['idunn', 'history', '-n', '1']),
          ({ code }) => code === 0,
        );
        const afterMs = (index * 137) % 400;
        note(`killing the ${death[2]} ${afterMs} ms into: ${death[1]}`);
        if (await interrupt(server, death, afterMs)) reached += 1;
        else note('the command ended before that step');
        // Nobody types anything, and one side serves again.
        await settled();
        const serving = await until(
          () => notes.runner(),
          (runner) => runner !== null,
        );
        await (serving === (way === 'in' ? 'idunn' : 'systemd') ? load.servedBy(serving) : move(way));
      }
      await server.reboot();
      await load.servedBy('idunn');
      const unitAfterBoot = (await server.run(['systemctl', 'is-active', 'notes'])).out.trim();
      // Just after a boot the health is not known yet, and finishing is refused until it is.
      const finished = await until(
        () => adopt('--finish'),
        ({ refusal }) => refusal?.code !== 'adopt-not-open',
      );
      await load.stop();
      const { rows = [], files = [] } = (await notes.kept()) ?? {};
      const [inRows, inFiles] = [new Set(rows), new Set(files)];
      const lost = load.acked.filter(({ note: one }) => !inRows.has(one) || (one.endsWith('0') && !inFiles.has(one)));
      const moves = load.acked.filter(({ runner }, index) => runner !== (load.acked[index - 1] ?? { runner }).runner);
      const twoWriters = existsSync(server.path('/var/tmp/two-writers'));
      return {
        figures: {
          acked: load.acked.length,
          lost: lost.length,
          doubled: rows.length - inRows.size,
          moves: moves.length,
          kills: reached,
          downtimeSaidMs: first.expectedDowntimeMs,
          downtimeReportedMs: first.downtimeMs,
          downtimeSeenMs: seenMs,
        },
        claims: [
          claim('the first adoption succeeded at once', first.outcome === 'adopted'),
          claim(`all ${deaths.length} kills met their step`, reached === deaths.length),
          claim('each side wrote in turn', moves.length > deaths.length),
          claim('no acknowledged row or file was lost or doubled', lost.length === 0 && rows.length === inRows.size),
          claim('the program never ran twice at once', !twoWriters),
          claim('after a reboot Idunn serves, and the enabled unit stays stopped', unitAfterBoot === 'inactive'),
          claim('the adoption was finished', finished.outcome === 'finished'),
        ],
      };
    }),
};

import { within } from '@idunn/kernel';
import { containerOfLaunch } from '../../runtime/activations/log-names.ts';
import { logReader } from '../../runtime/logs/log-reader.ts';
import type { TimedLine } from '../../runtime/logs/port.ts';
import type { ComposeContext } from '../context.ts';
import { projectStatus } from './status.ts';
import { watcherOf } from './watcher.ts';

/** The wait for the last lines of the containers that have ended. */
const CATCH_UP_MS = 2_000;
const LINE_CHARACTERS = 2_000;

/**
 * Returns the containers' last lines since the newest launch began, for a failure report. If some containers are in
 * trouble, it returns only their lines. Each container gets an equal share, so that a busy one does not hide the
 * others.
 */
export async function containersTail(context: ComposeContext, target: string, lines: number): Promise<string[]> {
  const watcher = watcherOf(context);
  const listed = await watcher.containers(target);
  const ended = (listed.ok ? listed.value : []).filter(({ State }) => State.Status === 'exited');
  await within(context.timers, CATCH_UP_MS, Promise.all(ended.map(({ Id }) => watcher.follow(target, Id).read())));

  const { containers } = await projectStatus(context, target, { plan: null, isSettled: true, admittedMs: 0 });
  const troubled = containers.flatMap(({ service, state, trouble }) => (trouble && state !== 'created' ? service : []));
  // The reader needs no redaction, because these files are redacted as they are written.
  const reader = logReader(context.directories.logs, { logTail: async () => [], redact: async (_, text) => text });
  const all = (await reader.list(target)).filter(({ activation }) => containerOfLaunch(activation) !== null);
  const newest = [...new Map(all.map((log) => [log.process, log])).values()];
  const logs = newest.filter(({ process }) => troubled.length === 0 || troubled.includes(process));

  const request = { logs, lines, sinceMs: watcher.secretsOf(target).launch?.atMs ?? null, follows: null };
  const timed: TimedLine[] = [];
  for await (const timedLine of reader.read(target, request, new AbortController().signal))
    if (timedLine !== 'end') timed.push(timedLine);
  return fairTail(timed, lines).map(({ process, line }) =>
    `${newest.length > 1 ? `${process} | ` : ''}${line}`.slice(0, LINE_CHARACTERS).toWellFormed(),
  );
}

function fairTail<Line extends Pick<TimedLine, 'process'>>(all: readonly Line[], lines: number): Line[] {
  const byProcess = [...Map.groupBy(all, ({ process }) => process).values()];
  const share = Math.max(1, Math.floor(lines / byProcess.length));
  const shown = new Set(byProcess.flatMap((processLines) => processLines.slice(-share)));
  return all.filter((timedLine) => shown.has(timedLine)).slice(-lines);
}

import { createInterface } from 'node:readline';
import { CRASH_LOOP } from '@idunn/authority';
import { parseJsonOrNull } from '@idunn/kernel';
import { z } from 'zod';
import { call } from '../../runtime/containers/http.ts';
import { isOfBuild, isOfJob, LABEL, projectName } from '../names.ts';
import type { Engine } from './containers.ts';
import { type ContainerNote, FIRST_NOTE } from './notes.ts';

export interface ContainerEvent {
  readonly target: string;
  readonly id: string;
  readonly action: string;
  readonly atMs: number;
  readonly exitCode: number;
}

/** The events to follow. Docker also reports each run of a health check, which would wake the daemon for nothing. */
const ACTIONS = ['create', 'start', 'kill', 'oom', 'die', 'destroy', 'pause', 'unpause', 'health_status'];

const engineEvent = z.object({
  Action: z.string(),
  Actor: z.object({ ID: z.string(), Attributes: z.record(z.string(), z.string()) }),
  time: z.number(),
});

/** Follows the events of the fleet's live containers, until Docker or the signal ends the stream. */
export async function followEvents(
  context: Engine,
  listener: { connected(): void; hear(event: ContainerEvent): void },
  signal: AbortSignal,
): Promise<void> {
  const filters = JSON.stringify({ type: ['container'], event: ACTIONS, label: [`${LABEL.fleet}=${context.fleet}`] });
  await call(context.engine.socket, { method: 'GET', path: '/events', query: { filters }, signal }, async (input) => {
    listener.connected();
    for await (const line of createInterface({ input })) {
      const event = engineEvent.safeParse(parseJsonOrNull(line)).data;
      const labels = event?.Actor.Attributes ?? {};
      const target = labels[LABEL.target] ?? '';
      if (event === undefined || labels[LABEL.project] !== projectName(context, target)) continue;
      if (isOfBuild(`/${labels['name']}`) || isOfJob(labels)) continue;
      const exitCode = Number(labels['exitCode'] ?? 0);
      listener.hear({ target, id: event.Actor.ID, action: event.Action, atMs: event.time * 1_000, exitCode });
    }
  });
}

/** A container that ends by itself within this time has not come up. */
export const SHORT_RUN_MS = 60_000;

/** Counts restarts, stops, short runs and crashes. `before` has the actions since the container last started. */
export function noteAfter(note: ContainerNote, event: ContainerEvent, before: ReadonlySet<string>): ContainerNote {
  const { action, atMs, exitCode } = event;
  const { loggedNs, layers, restarts, hasEnded, startedAtMs = 0, shortRuns = 0 } = note;
  if (action === 'start' && note.isAtRest) return { ...FIRST_NOTE, loggedNs, layers, startedAtMs: atMs };
  if (action === 'start') return { ...note, hasEnded: false, restarts: restarts + Number(hasEnded), startedAtMs: atMs };
  if (action !== 'die') return note;
  // A container that was told to stop has not crashed.
  if (before.has('kill')) return { ...note, hasEnded: true, stops: (note.stops ?? 0) + 1, shortRuns: 0 };
  const ended = { ...note, hasEnded: true, shortRuns: atMs - startedAtMs < SHORT_RUN_MS ? shortRuns + 1 : 0 };
  if (exitCode === 0) return ended;
  const crashes = [...note.crashes, { atMs, exitCode, isOutOfMemory: before.has('oom') }];
  return { ...ended, crashes: crashes.slice(-CRASH_LOOP.crashes) };
}

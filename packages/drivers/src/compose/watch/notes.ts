// What the daemon remembers of a project and its containers. A lost file costs little: its counts begin anew.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseJsonOrNull } from '@idunn/kernel';
import { makeDirectory, namesIn, placePrivate, readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import { z } from 'zod';
import type { ComposeContext, ProjectRelease } from '../context.ts';
import { projectDirectory } from '../names.ts';

type Machine = Pick<ComposeContext, 'directories'>;

/** The project's newest launch. It has the names of the secrets, but not their values. */
export interface NotedLaunch extends ProjectRelease {
  readonly activation: string;
  readonly atMs: number;
}

const containerNote = z.object({
  /** The time of the last line in its log file, in nanoseconds. */
  loggedNs: z.string().regex(/^\d+$/),
  restarts: z.int(),
  /** How often it has exited after a signal through Docker. */
  stops: z.int().exactOptional(),
  hasEnded: z.boolean(),
  startedAtMs: z.number().exactOptional(),
  /** How many of its last runs in a row were short, and ended by themselves. */
  shortRuns: z.int().exactOptional(),
  /** Idunn has stopped it for a sleep, a restart or the like. Its counts begin anew with its next start. */
  isAtRest: z.literal(true).exactOptional(),
  /** The paths whose files its successor has got in a volume. */
  carried: z.array(z.string()).exactOptional(),
  /** Its last crashes, oldest first. */
  crashes: z.array(z.object({ atMs: z.number(), exitCode: z.int(), isOutOfMemory: z.boolean() })),
  /** The overlay's directories, the writable one first. Docker may not report them once the container has stopped. */
  layers: z.array(z.string()),
});
export type ContainerNote = z.infer<typeof containerNote>;

export const FIRST_NOTE: ContainerNote = { loggedNs: '0', restarts: 0, hasEnded: false, crashes: [], layers: [] };

const LAUNCH = 'launch.json';
const directoryOf = (machine: Machine, target: string): string => join(projectDirectory(machine, target), 'watch');

export async function writeLaunch(machine: Machine, launch: NotedLaunch): Promise<void> {
  await makeDirectory(directoryOf(machine, launch.target));
  await placePrivate(join(directoryOf(machine, launch.target), LAUNCH), JSON.stringify(launch));
}

export const readLaunch = (machine: Machine, target: string): NotedLaunch | null =>
  parseJsonOrNull(readOwnIfThere(join(directoryOf(machine, target), LAUNCH)) ?? '') as NotedLaunch | null;

export const readNote = (machine: Machine, target: string, id: string): ContainerNote =>
  containerNote.safeParse(parseJsonOrNull(readOwnIfThere(join(directoryOf(machine, target), id)) ?? '')).data ??
  FIRST_NOTE;

export function writeNote(machine: Machine, target: string, id: string, note: ContainerNote): void {
  try {
    writeFileSync(join(directoryOf(machine, target), id), JSON.stringify(note), { mode: 0o600 });
  } catch {
    // The project was removed, or the disk is full. The next daemon then repeats some lines of the log.
  }
}

export async function forgetNotes(machine: Machine, target: string, exists: (id: string) => boolean): Promise<void> {
  for (const name of await namesIn(directoryOf(machine, target))) {
    if (!name.startsWith(LAUNCH) && !exists(name)) await unlinkIfThere(join(directoryOf(machine, target), name));
  }
}

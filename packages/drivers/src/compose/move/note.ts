// What the host remembers of a take-over. It writes the note before it changes an old container (I6).
import { join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';
import { projectDirectory } from '../names.ts';
import { readStored, updateStored } from '../run/stored.ts';
import { restartPolicy } from './plain-project.ts';

const noteSchema = z.object({
  /** The old containers as they were, by id. */
  containers: z.record(z.string(), z.object({ policy: restartPolicy, wasRunning: z.boolean() })).default({}),
  /** Set once the data directory holds this project's data. */
  movedFrom: z.string().optional(),
  /** From when the old project must stay stopped, and the directory from which it was started. */
  stopped: z.object({ atMs: z.number(), directory: z.string().nullable() }).optional(),
});
export type MoveNote = z.infer<typeof noteSchema>;

type Machine = Pick<ComposeContext, 'directories'>;

const noteFile = (machine: Machine, target: string): string => join(projectDirectory(machine, target), 'move-in.json');

export const readMoveNote = (machine: Machine, target: string): Promise<MoveNote> =>
  readStored(noteFile(machine, target), noteSchema);

export const updateMoveNote = (
  machine: Machine,
  target: string,
  change: (note: MoveNote) => MoveNote,
): Promise<MoveNote> => updateStored(noteFile(machine, target), noteSchema, { isCopy: false }, change);

/** The old data is copied here, and one rename makes it the live data. It has the layout of a state root. */
export const stagingRoot = ({ root }: Pick<StateContract, 'root'>): string => join(root, `${OWN_FILES}move-in`);

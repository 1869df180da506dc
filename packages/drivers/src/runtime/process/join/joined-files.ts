import { join } from 'node:path';
import { namesIn, removeEmpty, unlinkIfThere } from '@idunn/system/files';
import { type ProcessFiles, processFiles } from '../process-files.ts';

const TICKET = '.ticket.json';

/** The control group of the joined processes, below the activation's. Each process has its own group inside. */
export const JOINED = 'joined';

export const joinedDirectory = ({ own }: ProcessFiles): string => join(own, JOINED);

/** The activation's files, with the ticket, identity and fifos of one joined process in place of the main one's. */
export function joinedFiles(files: ProcessFiles, name: string): ProcessFiles {
  const stem = join(joinedDirectory(files), name);
  return {
    ...files,
    ticket: `${stem}${TICKET}`,
    process: `${stem}.process.json`,
    alive: `${stem}.alive`,
    output: `${stem}.output`,
    orders: `${stem}.orders.json`,
  };
}

/** The files of a name that a manager was given: `ACTIVATION`, or `ACTIVATION.NAME` for a joined process. */
export function managedFiles(runtime: string, name: string): ProcessFiles {
  const [activation = '', ...joined] = name.split('.');
  const files = processFiles(runtime, activation);
  return joined.length === 0 ? files : joinedFiles(files, joined.join('.'));
}

export async function joinedNames(files: ProcessFiles): Promise<readonly string[]> {
  const names = await namesIn(joinedDirectory(files));
  return names.filter((name) => name.endsWith(TICKET)).map((name) => name.slice(0, -TICKET.length));
}

/** The ticket goes last: a repeat after a crash needs it to find the rest. */
export async function removeJoined({ alive, output, orders, process, ticket }: ProcessFiles): Promise<void> {
  for (const file of [alive, output, orders, process, ticket]) await unlinkIfThere(file);
}

export async function removeAllJoined(files: ProcessFiles): Promise<void> {
  const directory = joinedDirectory(files);
  for (const name of await namesIn(directory)) await unlinkIfThere(join(directory, name));
  await removeEmpty(directory);
}

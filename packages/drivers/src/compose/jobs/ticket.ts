import { join } from 'node:path';
import { parseJsonOrNull } from '@idunn/kernel';
import { makeDirectory, namesIn, placePrivate, readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';

type Machine = Pick<ComposeContext, 'directories'>;

const exit = z.object({ code: z.int().nullable(), signal: z.string().nullable() }).nullable();

const ticketSchema = z.object({
  schema: z.literal('idunn.project-job/v1'),
  target: z.string(),
  job: z.string(),
  activation: z.string(),
  attempt: z.string(),
  bootId: z.string(),
  logLimits: z.object({ bytes: z.number(), files: z.number() }),
  /** Docker's ids of the command and its container. Absent if the run has a container of its own. */
  exec: z.object({ id: z.string(), container: z.string() }).optional(),
  /** A fence has stopped the run. Written before the first signal. */
  isCutOff: z.boolean().optional(),
  /** Written once no process of the run is left. */
  end: z.object({ exit, isCutOff: z.boolean() }).optional(),
});

/** The newest run of one job. It holds no secret. */
export type JobTicket = z.infer<typeof ticketSchema>;
type TicketName = Pick<JobTicket, 'target' | 'job'>;

/** Tickets are kept in memory, because a reboot ends every run. */
const directoryOf = ({ directories }: Machine): string => join(directories.runtime, 'project-jobs');
export const ticketName = ({ target, job }: TicketName): string => `${target}.${job}.json`;

export async function writeTicket(machine: Machine, ticket: JobTicket): Promise<void> {
  await makeDirectory(directoryOf(machine));
  await placePrivate(join(directoryOf(machine), ticketName(ticket)), JSON.stringify(ticket));
}

export const removeTicket = (machine: Machine, ticket: TicketName): Promise<unknown> =>
  unlinkIfThere(join(directoryOf(machine), ticketName(ticket)));

export async function readTickets(machine: Machine): Promise<readonly JobTicket[]> {
  const names = (await namesIn(directoryOf(machine))).filter((name) => name.endsWith('.json'));
  const texts = names.map((name) => readOwnIfThere(join(directoryOf(machine), name)) ?? '');
  return texts.flatMap((text) => ticketSchema.safeParse(parseJsonOrNull(text)).data ?? []);
}

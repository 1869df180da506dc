import { z } from 'zod';
import { id, jobTiming } from '../document/fields.ts';

const JOB_LIMIT = 64;
const WORD_LIMIT = 256;
/** `idunn logs` has these names for logs of its own. */
const RESERVED = ['main', 'build', 'rehearsal'];

const word = z
  .string()
  .max(16_384)
  .refine((text) => !text.includes('\0'), 'a text without a null character');
const command = z.union(
  [word.regex(/\S/, 'a shell line'), z.array(word).min(1).max(WORD_LIMIT)],
  'a shell line, or a list of a program and its arguments',
);
const jobName = id.refine((name) => !RESERVED.includes(name), `another name than ${RESERVED.join(', ')}`);

/** `[compose.jobs]`, given the schema of a service's name. */
export const jobsTable = (service: z.ZodString) =>
  z
    .record(jobName, z.strictObject({ service, command: command.optional(), ...jobTiming }))
    .refine((jobs) => Object.keys(jobs).length <= JOB_LIMIT, `at most ${JOB_LIMIT} jobs`);

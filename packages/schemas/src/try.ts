import { z } from 'zod';
import { planRequest } from './command.ts';
import { problem, refusal } from './common.ts';

const word = z
  .string()
  .max(16_384)
  .regex(/^[^\0]*$/, 'a word holds no zero byte');
const slot = z.strictObject({ slot: z.string().max(255) });

/** Builds a commit, and starts it once on throwaway data. */
export const tryRequest = z.strictObject({
  ...planRequest.pick({ target: true, ref: true }).shape,
  /** The text that stands in for the commit's recipe. */
  recipe: z.string().max(262_144),
  /** They replace variables and secrets of the same name. A list is joined. */
  variables: z
    .record(
      z.string().regex(/^[A-Za-z_]\w{0,127}$/),
      z.union([word, slot, z.array(z.union([word, slot])).max(16), z.strictObject({ random: z.literal(true) })]),
    )
    .optional(),
  /** Further pages to ask. */
  paths: z
    .array(z.string().regex(/^\/[!-~]{0,1023}$/))
    .max(16)
    .optional(),
  /**
   * Run last, with the app's variables and in its working directory. `file` is a file of the release, which the
   * service's interpreter runs if it has one. Without `file`, `args` are the interpreter's, or a command of the image.
   */
  commands: z
    .array(z.strictObject({ name: z.string().min(1).max(64), file: word.optional(), args: z.array(word).max(64) }))
    .max(8)
    .optional(),
});

const run = z.object({
  kind: z.enum(['build', 'migration', 'service', 'process', 'command']),
  name: z.string(),
  /** `running`: it still ran at the end. `not-started`: `output` says why. */
  end: z.enum(['exited', 'running', 'timed-out', 'not-started']),
  exitCode: z.int().nullable(),
  signal: z.string().nullable(),
  /** The end of what it printed, without secrets. */
  output: z.string(),
});

const written = z.object({
  /** `state`: in the state's directory, but in no store. */
  place: z.enum(['release', 'store', 'state', 'home', 'elsewhere']),
  store: z.string().nullable(),
  /** Relative to its place, and empty for a store that is one file. Absolute for `elsewhere`. */
  path: z.string(),
  /** A directory is listed only if it is new and empty. */
  kind: z.enum(['file', 'sqlite', 'directory']),
  bytes: z.int(),
  /** The release or the image has a file at this path. */
  existed: z.boolean(),
});

const page = z.object({
  /** `unknown` is a random path. `root` is `/` and where it redirects. */
  kind: z.enum(['health', 'asked', 'unknown', 'root', 'asset']),
  path: z.string(),
  /** `null` if no response came. */
  status: z.int().nullable(),
  contentType: z.string().nullable(),
  location: z.string().nullable(),
  /** The start of an error's body, or why no response came. */
  body: z.string().nullable(),
});

/** What one trial start showed: facts, and no advice. */
export const trialObservation = z.object({
  schema: z.literal('idunn.observation/v1'),
  target: z.string(),
  commit: z.string(),
  /** In the order in which they began. After a failed build there is no other. */
  runs: z.array(run),
  /** After a failed build: the refusal with which its deployment would end. */
  buildFailure: z.exactOptional(refusal),
  /** Required variables and secrets that had no value. */
  placeholders: z.array(z.string()),
  givenPort: z.int().nullable(),
  /** Where the pages were asked. */
  askedPort: z.int().nullable(),
  listening: z.array(z.object({ address: z.string(), port: z.int() })),
  written: z.array(written),
  /** `during` names the run that had begun last. */
  lookedUp: z.array(z.object({ name: z.string(), during: z.string() })),
  dialled: z.array(z.object({ port: z.int(), during: z.string() })),
  pages: z.array(page),
  /** What could not be observed here, or only in part. */
  unseen: z.array(z.object({ what: z.enum(['written', 'lookedUp', 'dialled']), reason: z.string() })),
});

/** One line of the response. The last line is the observation or a refusal. */
export const tryEvent = z.discriminatedUnion('schema', [
  z.object({ schema: z.literal('idunn.try-progress/v1'), step: z.string(), text: z.string() }),
  trialObservation,
  problem,
]);

export type TryRequest = z.infer<typeof tryRequest>;
export type TrialObservation = z.infer<typeof trialObservation>;
export type ObservedRun = z.infer<typeof run>;
export type ObservedWrite = z.infer<typeof written>;
export type ObservedPage = z.infer<typeof page>;
export type TryEvent = z.infer<typeof tryEvent>;

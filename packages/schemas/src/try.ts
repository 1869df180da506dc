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
  /** These values replace the variables and secrets of the same name. The parts of a list are joined into one value. */
  variables: z
    .record(
      z.string().regex(/^[A-Za-z_]\w{0,127}$/),
      z.union([word, slot, z.array(z.union([word, slot])).max(16), z.strictObject({ random: z.literal(true) })]),
    )
    .optional(),
  /** Further paths that the trial requests from the app. */
  paths: z
    .array(z.string().regex(/^\/[!-~]{0,1023}$/))
    .max(16)
    .optional(),
  /**
   * Commands that run at the end of the trial, with the app's variables and in its working directory. `file` is a file
   * of the release, and the service's interpreter runs it if there is one. Without `file`, `args` are the interpreter's
   * arguments, or a command in the image.
   */
  commands: z
    .array(z.strictObject({ name: z.string().min(1).max(64), file: word.optional(), args: z.array(word).max(64) }))
    .max(8)
    .optional(),
});

const run = z.object({
  kind: z.enum(['build', 'migration', 'service', 'process', 'command']),
  name: z.string(),
  /** `running` means that the program still ran when the trial ended. For `not-started`, `output` says why. */
  end: z.enum(['exited', 'running', 'timed-out', 'not-started']),
  exitCode: z.int().nullable(),
  signal: z.string().nullable(),
  /** The end of the program's output, with secrets removed. */
  output: z.string(),
});

const written = z.object({
  /** Where the app wrote. `state` means inside the state's directory, but outside every store. */
  place: z.enum(['release', 'store', 'state', 'home', 'elsewhere']),
  store: z.string().nullable(),
  /** The path relative to `place`, or absolute for `elsewhere`. It is empty for a store that is a single file. */
  path: z.string(),
  /** A directory is listed only if it is new and empty. */
  kind: z.enum(['file', 'sqlite', 'directory']),
  bytes: z.int(),
  /** The release or the image has a file at this path. */
  existed: z.boolean(),
});

const page = z.object({
  /** Why the page was requested. `unknown` is a random path. `root` is `/`, or a page to which `/` redirects. */
  kind: z.enum(['health', 'asked', 'unknown', 'root', 'asset']),
  path: z.string(),
  /** The response's HTTP status, or `null` if no response came. */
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
  /** The runs, in the order in which they began. No run follows a failed build. */
  runs: z.array(run),
  /** After a failed build: the refusal with which its deployment would end. */
  buildFailure: z.exactOptional(refusal),
  /** Required variables and secrets that had no value. */
  placeholders: z.array(z.string()),
  givenPort: z.int().nullable(),
  /** The port on which the trial requested the pages. */
  askedPort: z.int().nullable(),
  listening: z.array(z.object({ address: z.string(), port: z.int() })),
  written: z.array(written),
  /** The host names that the app looked up. `during` names the run that had started most recently at that time. */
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

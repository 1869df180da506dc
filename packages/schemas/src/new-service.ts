import { z } from 'zod';
import { name, reasonShape } from './command.ts';
import { fault, refusal } from './common.ts';

const line = z
  .string()
  .max(1_024)
  .regex(/^\P{Cc}+$/u, 'one line of text');
const below = line.refine(
  (path) => path.split('/').every((part) => !['', '.', '..'].includes(part)),
  'a relative path without ".." and without a last slash',
);

/** A repository, and the user's overrides for the guesses. No field contains raw configuration text. */
export const serviceWishes = z.strictObject({
  /** An absolute path on the daemon's machine, or an https address. */
  origin: line,
  branch: z.exactOptional(line.regex(/^\w[\w./+@-]*$/, 'the name of a branch, such as main')),
  /** The program's directory in the repository. */
  directory: z.exactOptional(below),
  target: z.exactOptional(name),
  port: z.exactOptional(z.int().min(1_024, 'a port from 1024 up').max(65_535, 'a port up to 65535')),
  start: z.exactOptional(z.array(line).max(64)),
  health: z.exactOptional(line.regex(/^\/[!-~]*$/, 'a path that begins with a slash')),
  store: z.exactOptional(z.strictObject({ kind: z.enum(['sqlite', 'files']), path: below })),
  settings: z.exactOptional(z.record(z.string().regex(/^[A-Za-z_]\w*$/), line, 'lines of NAME=value')),
});
export type ServiceWishes = z.infer<typeof serviceWishes>;

/** `digest` identifies the draft that the user saw. */
export const addServiceRequest = z.strictObject({ ...reasonShape, wishes: serviceWishes, digest: z.string() });

const file = z.object({ path: z.string(), text: z.string() });

/** A preview of adding a repository as a service. */
export const serviceDraft = z.object({
  schema: z.literal('idunn.service-draft/v1'),
  target: z.string(),
  ref: z.string(),
  commit: z.string(),
  /** If `committed` is false, the binding contains the recipe as its fallback. */
  recipe: file.extend({ committed: z.boolean() }),
  binding: file,
  /** The digest of the binding's text. */
  digest: z.string(),
  guesses: z.array(z.object({ what: z.string(), because: z.string() })),
  doubts: z.array(z.object({ what: z.string(), remedy: z.string() })),
  grants: z.array(z.object({ what: z.string(), value: z.string() })),
  /** The service cannot be added while there are faults or obstacles. */
  faults: z.array(fault),
  obstacles: z.array(refusal),
});
export type ServiceDraft = z.infer<typeof serviceDraft>;

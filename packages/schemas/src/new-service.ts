import { SERVER_KINDS } from '@idunn/kernel/server-kinds';
import { z } from 'zod';
import { name, operationId, reasonShape } from './command.ts';
import { fault, refusal } from './common.ts';
import { literalVariable } from './variables.ts';

const line = z
  .string()
  .max(1_024)
  .regex(/^\P{Cc}+$/u, 'one line of text');
const below = line.refine(
  (path) => path.split('/').every((part) => !['', '.', '..'].includes(part)),
  'a relative path without ".." and without a last slash',
);

const inContainer = line.regex(
  /^(?:\/[^/:]+)+$/,
  'a path in the container, such as /data. Only the operator mounts a directory of the machine: ' +
    'run idunn init --image IMAGE, and add [[workload.mount]] to the file that it writes',
);
const wantedServer = z.strictObject({
  kind: z.enum(SERVER_KINDS),
  /**
   * The variables through which the app reaches the server, instead of the usual variable. A suffix such as `_HOST`
   * says which value a variable gets.
   */
  variables: z.array(literalVariable.shape.name).max(16),
});

/** A repository or an image, and the user's overrides for the guesses. No field contains raw configuration text. */
export const serviceWishes = z.strictObject({
  /** An absolute path on the daemon's machine, or an https or ssh address. With `image`, the image's name. */
  origin: line,
  image: z.exactOptional(
    z.strictObject({
      containerPort: z.exactOptional(z.int().min(1).max(65_535)),
      volume: z.exactOptional(z.array(inContainer).max(32)),
    }),
  ),
  /** For an https repository or a registry. The token is stored as a secret, and is in no answer. */
  login: z.exactOptional(z.strictObject({ user: z.exactOptional(line), token: z.string().min(1).max(8_192) })),
  /** Without `login`, uses the shared Git credential that is for this repository, if there is one. */
  sharedCredential: z.exactOptional(z.boolean()),
  /** The ssh server's host key. An earlier refusal showed it in its `detail`, next to the `deployKey`. */
  hostKey: z.exactOptional(line.regex(/^[\w-]+ [\w+/=]+$/, 'a public key such as ssh-ed25519 AAAA…')),
  /** Unlike `settings`, these are literal, and reach the program even if its recipe does not ask for them. */
  variables: z.exactOptional(z.array(literalVariable).max(256)),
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

export const repositoryWishes = serviceWishes.pick({
  origin: true,
  branch: true,
  directory: true,
  login: true,
  hostKey: true,
  sharedCredential: true,
});
export type RepositoryWishes = z.infer<typeof repositoryWishes>;

export const repositoryLook = z.object({
  schema: z.literal('idunn.repository/v1'),
  /** A name for the service. */
  target: z.string(),
  hasRecipe: z.boolean(),
  /** What could run as a Compose project. Each is a list of compose files, or one Dockerfile. */
  choices: z.array(z.array(z.string())),
  /** The choice that `idunn up` would take. Empty if a recipe fits better. */
  files: z.array(z.string()),
});
export type RepositoryLook = z.infer<typeof repositoryLook>;

/** `digest` identifies the draft that the user saw. */
export const addServiceRequest = z.strictObject({ ...reasonShape, wishes: serviceWishes, digest: z.string() });

export const deleteServiceRequest = z.strictObject({ ...reasonShape, target: name });
export const serviceDeleted = z.object({ schema: z.literal('idunn.service-deleted/v1'), target: z.string() });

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
  /** Whether Idunn routes HTTP requests to the service. */
  isWebsite: z.exactOptional(z.boolean()),
  /** For an image that would need `--allow-root`: the fields of `POST /v1/projects` that run it with Compose. */
  asProject: z.exactOptional(z.object({ text: z.string(), website: z.string() })),
  /** Identifies the binding's text, apart from a port that Idunn chose. */
  digest: z.string(),
  guesses: z.array(z.object({ what: z.string(), because: z.string() })),
  doubts: z.array(z.object({ what: z.string(), remedy: z.string() })),
  grants: z.array(z.object({ what: z.string(), value: z.string() })),
  /** The variables that the service needs, and that have no value yet. */
  asked: z.exactOptional(z.array(z.object({ name: z.string(), why: z.string(), isSecret: z.boolean() }))),
  /** The servers to add before its first deployment. */
  servers: z.exactOptional(z.array(wantedServer)),
  /** The service cannot be added while there are faults or obstacles. */
  faults: z.array(fault),
  obstacles: z.array(refusal),
});
export type ServiceDraft = z.infer<typeof serviceDraft>;

export const addServerRequest = wantedServer.extend({
  ...reasonShape,
  version: z.exactOptional(z.string().regex(/^\d{1,4}(?:\.\d{1,4}){0,2}$/, 'a version such as 17 or 8.4')),
  /**
   * Lets the operator add the server in steps. After `prepare`, the operator creates the server's user and deploys the
   * server, and then sends `link` or `undo`.
   */
  operator: z.exactOptional(
    z.strictObject({
      step: z.enum(['prepare', 'link', 'undo']),
      replace: z.boolean(),
      port: z.exactOptional(z.int().min(1).max(65_535)),
      /**
       * `recipe` is used instead of the committed recipe. `found` lists the variables that the app's code reads, for a
       * link that is named after the server's kind.
       */
      tree: z.strictObject({ recipe: z.string(), found: z.record(z.string(), z.string()) }).nullable(),
    }),
  ),
});
export type AddServerRequest = z.infer<typeof addServerRequest>;

export const startEmptyRequest = z.strictObject({ ...reasonShape, operationId });

export const serverAdded = z.object({
  schema: z.literal('idunn.server-added/v1'),
  server: z.string(),
  /** The machine that runs the service. Omitted if that is the daemon's own. */
  machine: z.exactOptional(z.string()),
  variables: z.array(z.string()),
  notes: z.array(z.string()),
  /** The recipe that the repository must contain before the app can be deployed again. */
  recipe: file.nullable(),
  /** The services whose bindings change. */
  changed: z.array(z.string()),
  /** The server has never run. */
  isNew: z.boolean(),
  /** The app has served, and now gets an empty database. */
  startsEmpty: z.boolean(),
  /** Set if the major version changes: where the old files are, and which services had a database in them. */
  moved: z.object({ from: z.string(), owners: z.array(z.string()) }).nullable(),
  /**
   * Set for a Compose project. `server` is then a container, and no further step follows. `lines` must be added to the
   * compose file.
   */
  project: z.exactOptional(z.object({ lines: z.array(z.string()), passwordVariable: z.string().nullable() })),
});
export type ServerAdded = z.infer<typeof serverAdded>;

export const serverList = z.object({
  schema: z.literal('idunn.servers/v1'),
  servers: z.array(
    z.object({
      target: z.string(),
      /**
       * `pending` means that the app gets the server with its next deployment. `empty` means that this deployment must
       * be started by the call `startEmpty`.
       */
      state: z.enum(['adding', 'unlinked', 'pending', 'empty', 'deployed']),
      variables: z.array(z.string()),
      /** Why adding the server failed, if this daemon tried to add it. */
      refusal: z.exactOptional(refusal),
    }),
  ),
});
export type ServerList = z.infer<typeof serverList>;

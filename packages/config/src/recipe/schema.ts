// The schema of a recipe: the repository's file that says how a service is built and run.

import { STORE_KINDS, TOOL_NAMES } from '@idunn/kernel';
import { DEFAULTS_NAME } from '@idunn/kernel/defaults';
import { z } from 'zod';
import {
  absolutePath,
  contractName,
  digest,
  durationMs,
  environmentName,
  HOUR_MS,
  hostName,
  id,
  jobTiming,
  launchWord,
  port,
  positive,
  program,
  relativePath,
  relativePathOrRoot,
  secretName,
  target,
  word,
} from '../document/fields.ts';
import { LIST_LIMIT, list, MEBIBYTE } from '../document/limits.ts';
import type { Path } from '../document/path.ts';
import { DEPENDENCY_KINDS } from '../model/graph.ts';
import { staticRelease } from './static-release.ts';

/** A runner profile as the recipe requests it. The binding chooses the runner that implements it. */
const runner = z.strictObject({
  programs: z.array(program).max(LIST_LIMIT).min(1),
  environment: list(environmentName),
  network: id.optional(),
  /** The file that pins what the steps fetch. Required if there is a network. */
  lockfile: relativePath.optional(),
});

const paths = z.array(relativePath).max(LIST_LIMIT);

const step = z.strictObject({
  id,
  stage: z.enum(['build', 'test']).default('build'),
  profile: id,
  argv: z.array(word).min(1).max(1_024),
  cwd: relativePathOrRoot.default('.'),
  timeout_ms: durationMs(6 * HOUR_MS).default(600_000),
  output_limit_bytes: positive(1_024 * MEBIBYTE).default(16 * MEBIBYTE),
  cache: z.strictObject({ inputs: paths, outputs: paths.min(1) }).optional(),
  cache_directories: paths.min(1).optional(),
});

const externalInput = z.strictObject({
  id,
  url: z.string().max(2_048).refine(isHttpsUrl, 'an https URL without user and password'),
  sha256: digest,
  max_bytes: positive(64 * 1_024 * MEBIBYTE).default(256 * MEBIBYTE),
});

const artifact = z.strictObject({ id, path: relativePathOrRoot, kind: z.enum(['file', 'directory']) });

/** A packaged program: a file that is executed, or one that an interpreter of the binding runs. */
const packaged = {
  path: relativePath.optional(),
  interpreter: program.optional(),
  /**
   * Passed to the interpreter instead of the packaged file's path: the module in `python3 -m MODULE`, or a Java class.
   */
  module: word.min(1).optional(),
};

const IMAGE_FORMS =
  'an image by digest, as NAME@sha256:…, { artifact = "ID" } or { dockerfile = "FILE" }; a tag alone can be moved';
const imageReference = z
  .string()
  .max(512)
  .regex(/^[a-z0-9][\w.:-]*(?:\/[a-z0-9][\w.:-]*)*@sha256:[0-9a-f]{64}$/, IMAGE_FORMS);

/** Absolute in an image; otherwise relative to the service's artifact. */
const writablePath = z
  .string()
  .refine(
    (path) => absolutePath.safeParse(path).success || relativePath.safeParse(path).success,
    'a path without "..", ".", // or a slash at its end',
  );

/** The id of the step that builds a Dockerfile, and of its runner in the binding. */
export const DOCKERFILE = 'dockerfile';
/** The artifact that the Dockerfile step produces. */
export const IMAGE_ARTIFACT = 'image';
/** The artifact that holds that image's layers, if they are sealed one by one. */
export const IMAGE_LAYERS = 'image-layers';

/** Both paths are relative to the root of the source tree. */
const dockerfile = z.strictObject({
  dockerfile: relativePath,
  context: relativePathOrRoot.default('.'),
  /** Defaults to the last stage. */
  stage: word.min(1).optional(),
  args: z.record(environmentName, word).default({}),
  /** The program cannot write to the image's directories. */
  read_only: z.boolean().default(false),
  /** Released versions load only an `archive`, so only the set of defaults chooses `layers`. */
  seal: z.enum(['archive', 'layers']).optional(),
  timeout_ms: durationMs(6 * HOUR_MS).default(1_800_000),
  output_limit_bytes: step.shape.output_limit_bytes,
});

export function dockerfileOf({ service }: Partial<Pick<Recipe, 'service'>>): z.infer<typeof dockerfile> | undefined {
  return typeof service?.image === 'object' && 'dockerfile' in service.image ? service.image : undefined;
}

/**
 * Whether Idunn reaches the program through a Unix socket: the program's own, or one that forwards to its fixed port.
 */
export const hasSocket = (asked: Recipe['service']): boolean => asked?.socket === true || asked?.port !== undefined;

/**
 * The launch contract: which program is started, and with which arguments. Every grant in it comes from the binding.
 */
const service = z.strictObject({
  /** Empty only if `image` is set. */
  artifact: id.optional().transform((name) => name ?? ''),
  image: z.union([imageReference, z.strictObject({ artifact: id }), dockerfile], IMAGE_FORMS).optional(),
  entrypoint: z.array(word).min(1).max(1_024).optional(),
  scratch: z.array(writablePath).max(64).optional(),
  ...packaged,
  /** The interpreter's own arguments, which come before the packaged file. */
  interpreter_args: z.array(launchWord).max(1_024).optional(),
  /** The program that a start script runs with `exec`. It is in the service's artifact unless it names another. */
  becomes: z.strictObject({ artifact: id.optional(), ...packaged }).optional(),
  args: z.array(launchWord).max(1_024).default([]),
  /** The working directory in the artifact. It also applies to additional processes and jobs in that artifact. */
  cwd: relativePath.optional(),
  required_environment: list(environmentName),
  secrets: list(secretName),
  protocol: z.enum(['http', 'h2c', 'tcp']).optional(),
  /** The program listens on a Unix socket, the placeholder `endpoint-socket`, and on no port. */
  socket: z.boolean().optional(),
  /** The fixed port of an image, in the container's own network. */
  port: port.optional(),
  routed: z.boolean().default(false),
  /** A directory of the service's artifact with error pages that the router serves on the service's behalf. */
  error_pages: relativePathOrRoot.optional(),
});

/** An additional process that runs alongside the service, with the service's environment and secrets. */
const companion = service
  .pick({ path: true, interpreter: true, module: true, interpreter_args: true, becomes: true, args: true })
  .extend({
    id: id.refine((name) => name !== 'main', '"main" is the name of the process of [service]'),
    /** Defaults to the service's artifact. */
    artifact: id.optional(),
    use_entrypoint: z.boolean().optional(),
    settle_ms: durationMs(30_000).default(1_000),
    rehearse: z.boolean().default(true),
  });
const COMPANION_LIMIT = 16;

/** A program that runs on a schedule, inside the service's activation. */
const job = companion.omit({ becomes: true, settle_ms: true, rehearse: true }).extend(jobTiming);
const JOB_LIMIT = 32;

const freshness = durationMs(HOUR_MS).default(300_000);
const attended = {
  freshness_ms: freshness,
  interval_ms: durationMs(HOUR_MS).default(5_000),
  timeout_ms: durationMs(HOUR_MS).default(2_000),
  successes: positive(100).default(1),
  // F11: a single bad reading is not a verdict.
  failures: z.int().min(2).max(100).default(3),
  route_path: urlPath().optional(),
};
const httpStatus = z.int().min(100).max(599);
const health = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('idunn'),
    path: urlPath().optional(),
    freshness_ms: freshness,
    reads_before_grant: z.boolean().optional(),
  }),
  z.strictObject({
    kind: z.literal('http'),
    path: urlPath(),
    method: z.enum(['GET', 'HEAD', 'POST']).default('GET'),
    status: z.array(httpStatus).min(1).max(LIST_LIMIT).default([200]),
    body: z.string().min(1).max(1_024).optional(),
    /** The Host header of the probe. Defaults to one of the route's names. */
    host: hostName.optional(),
    ...attended,
  }),
  z.strictObject({ kind: z.literal('tcp'), ...attended }),
  // A program must stay for some seconds before it counts as running.
  z.strictObject({
    kind: z.literal('process'),
    ...attended,
    interval_ms: durationMs(HOUR_MS).default(2_000),
    successes: positive(100).default(3),
  }),
  z.strictObject({ kind: z.literal('command'), argv: z.array(launchWord).min(1).max(1_024), ...attended }),
]);

const state = z.strictObject({
  /** Empty only until `parseRecipe` has given it its default. */
  schema: contractName.optional().transform((name) => name ?? ''),
  accepts: list(contractName),
  store: z
    .array(
      z.strictObject({
        id,
        kind: z.enum(STORE_KINDS),
        /** Empty only for a store in a server. */
        path: relativePath.optional().transform((path) => path ?? ''),
        mount: writablePath.optional(),
      }),
    )
    .min(1)
    .max(64),
});

/** Without a program, the service migrates by itself. Without `from` and `to`, it runs for every new release. */
const migration = job
  .pick({ artifact: true, path: true, interpreter: true, module: true, interpreter_args: true, use_entrypoint: true })
  .extend({
    args: z.array(launchWord).max(1_024).optional(),
    from: z.array(contractName).min(1).max(LIST_LIMIT).optional(),
    to: contractName.optional(),
    reversible: z.boolean().default(true),
    timeout_ms: durationMs(24 * HOUR_MS).default(600_000),
  });

/** Runs before the service starts in every deployment, as a Procfile's `release:` does. */
const releaseCommand = migration
  .omit({ from: true, to: true, reversible: true })
  .extend({ skip_if_unchanged: z.boolean().optional() });

const capability = z.strictObject({ name: contractName, schema: contractName, compatible: list(contractName) });

/** `id` pairs the documents of two builds; by default it is the kind. */
const contract = z.strictObject({ id: id.optional(), kind: id, artifact: id, path: relativePath.optional() });

const compiled = z.strictObject({
  artifact: id,
  path: relativePath.optional(),
  argv: z
    .array(word)
    .max(1_024)
    .refine(
      (argv) => ['{input}', '{output}'].every((slot) => argv.slice(1).some((one) => one.includes(slot))),
      'the words after the interpreter hold {input} and {output}',
    ),
  timeout_ms: durationMs(HOUR_MS).default(600_000),
});
const DOCUMENT_LIMIT = 16;

const dependency = z.strictObject({
  kind: z.enum(DEPENDENCY_KINDS),
  capability: contractName,
  schema: contractName,
  /** Set this only if the provider's identity is itself part of the contract. */
  provider: target.optional(),
});

const ordering = z.strictObject({ after: list(target), before: list(target) });

/** The minimum resources that the service needs. The binding's limits are checked against them. */
const capacity = z.strictObject({
  memory_bytes: positive(Number.MAX_SAFE_INTEGER).optional(),
  processes: positive(1_000_000).optional(),
  open_files: positive(10_000_000).optional(),
  cpu_millis: positive(1_000_000).optional(),
  disk_bytes: positive(Number.MAX_SAFE_INTEGER).optional(),
});

/** The schema of a recipe, by top-level field. */
export const recipeShape = {
  schema: z.literal('idunn.recipe/v1'),
  target,
  defaults: z.literal(DEFAULTS_NAME).optional(),
  tools: z
    .partialRecord(
      z.enum(TOOL_NAMES),
      z.string().regex(/^\d{1,4}(?:\.\d{1,4}){0,3}$/, 'a version such as "22" or "3.12"'),
    )
    .optional(),
  runner: z.record(id, runner).default({}),
  step: list(step),
  external_input: list(externalInput),
  artifact: list(artifact),
  service: service.optional(),
  process: z.array(companion).max(COMPANION_LIMIT).optional(),
  job: z.array(job).max(JOB_LIMIT).optional(),
  static_release: staticRelease.optional(),
  health: health.optional(),
  check: z.strictObject({ argv: z.array(launchWord).min(1).max(1_024) }).optional(),
  state: state.optional(),
  migration: list(migration),
  release_command: releaseCommand.optional(),
  capability: list(capability),
  contract: z.array(contract).max(DOCUMENT_LIMIT).optional(),
  compiled: z.array(compiled).max(DOCUMENT_LIMIT).optional(),
  dependency: list(dependency),
  ordering: ordering.optional(),
  conflicts: list(target),
  capacity: capacity.default({}),
} as const;

export type RecipeShape = typeof recipeShape;
export type Recipe = { readonly [K in keyof RecipeShape]: z.infer<RecipeShape[K]> };

/** Every program that the recipe names, with its location in the file. The service's program comes first. */
export function programsAsked({
  service,
  ...lists
}: Partial<Pick<Recipe, 'service' | 'process' | 'job' | 'migration' | 'release_command'>>): readonly AskedAt[] {
  if (service === undefined) return [];
  const further = (['process', 'job'] as const).flatMap((kind) =>
    (lists[kind] ?? []).map((one, index) => ({
      ...one,
      artifact: one.artifact ?? service.artifact,
      at: [kind, index],
    })),
  );
  const migrations = migrationsAsked(lists).flatMap((one) => migrationProgram(one, service) ?? []);
  return [{ ...service, at: ['service'] }, ...further, ...migrations];
}

type MigrationAt = Recipe['migration'][number] & { readonly at: Path };

/** The recipe's migrations. The release command is the last of them, and has no `from`. */
export const migrationsAsked = ({
  migration = [],
  release_command: command,
}: Partial<Pick<Recipe, 'migration' | 'release_command'>>): readonly MigrationAt[] => [
  ...migration.map((one, index) => ({ ...one, at: ['migration', index] })),
  ...(command === undefined ? [] : [{ ...command, reversible: true, at: ['release_command'] }]),
];

/** The header of the table at a path, as it is written. */
export const headerOf = ([name, index]: Path): string => (index === undefined ? `[${name}]` : `[[${name}]]`);

/** `null` for a migration that names no program. */
export function migrationProgram<One extends Partial<Recipe['migration'][number]>>(
  one: One,
  { artifact }: { readonly artifact: string },
) {
  const said = one.artifact ?? one.path ?? one.interpreter ?? one.module ?? one.interpreter_args ?? one.args;
  return said === undefined ? null : { ...one, artifact: one.artifact ?? artifact, args: one.args ?? [] };
}

type AskedAt = Omit<z.infer<typeof companion>, 'id' | 'settle_ms' | 'rehearse'> & {
  readonly artifact: string;
  readonly at: Path;
};

function isHttpsUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const url = new URL(text);
  return url.protocol === 'https:' && url.username === '' && url.password === '';
}

function urlPath() {
  return z
    .string()
    .max(1_024)
    .regex(/^\/[\u0021-\u007e]*$/, 'a path that begins with a slash, in printable ASCII');
}

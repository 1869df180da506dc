// One reading of a project by `docker compose config`.
import { dirname, join } from 'node:path';
import type { ProjectFiles } from '@idunn/config';
import {
  digestBytes,
  digestJson,
  type Outcome,
  ok,
  parseJsonOrNull,
  type Refusal,
  refusal,
  refused,
} from '@idunn/kernel';
import { type ComposeModel, escaped, modelSchema } from '../model.ts';
import { HOME_PATH, projectName, TREE_PATH } from '../names.ts';
import type { ProgramEnd } from '../program.ts';
import { withCheckServices } from './check-services.ts';
import { templateIn } from './coolify/in-tree.ts';
import { TEMPLATE_ENV_FILE } from './coolify/override.ts';
import { templateEnvFile } from './coolify/variables.ts';
import { editedEnvFile, envFileOf } from './env-file.ts';
import { withJobServices } from './job-services.ts';
import { errorIn } from './messages.ts';
import { type ReadingContext, runSandboxed } from './sandboxed.ts';
import { withServerContainer } from './servers.ts';
import { FILE_LIMIT_BYTES, trackedText } from './tree.ts';
import { type ProjectValues, untrackedContents } from './values.ts';

/** The one service of a lone Dockerfile. */
export const LONE_SERVICE = 'app';
const [DEFAULTS_FILE, VARIABLES_FILE] = ['/.idunn/defaults.env', '/.idunn/variables.env'];
const SUBSTITUTE_FILE = '/.idunn/compose.json';
const OVERRIDE_FILE = '/.idunn/template.json';
/** The size limit of the cache of Compose's outputs. One model has some ten thousand characters. */
const MEMORY_LIMIT_CHARACTERS = 4 * 1_024 ** 2;
export const AS_JSON = ['--format', 'json'] as const;

export interface ConfigRequest {
  readonly target: string;
  readonly tree: string;
  readonly project: ProjectFiles;
  readonly values: ProjectValues;
  /** Compose reads this in place of the project's compose files, with the same variables. */
  readonly substitute?: ComposeModel;
}

/** Compose reads `.env` beside the first compose file. */
export const dotEnvOf = ({ files }: Pick<ProjectFiles, 'files'>): string => join(dirname(files[0] ?? ''), '.env');

/** Runs `docker compose config`. The resolved model also gets the services that only a job names, and the checks. */
export async function runConfig(
  context: ReadingContext,
  request: ConfigRequest,
  options: readonly string[],
  signal: AbortSignal,
): Promise<Outcome<ProgramEnd>> {
  const ended = await runOnce(context, request, options, signal);
  if (!ended.ok || options !== AS_JSON || request.substitute !== undefined) return ended;
  const readService = (name: string) => runOnce(context, request, [...AS_JSON, name], signal);
  const { project } = request;
  const whole = await withJobServices(ended.value, project.jobServices ?? [], readService);
  if (!whole.ok || project.checks === undefined) return whole;
  return withCheckServices(whole.value, (profiles) =>
    runOnce(context, { ...request, project: { ...project, profiles } }, AS_JSON, signal),
  );
}

async function runOnce(
  context: ReadingContext,
  { target, tree, project, values, substitute }: ConfigRequest,
  options: readonly string[],
  signal: AbortSignal,
): Promise<Outcome<ProgramEnd>> {
  const provided = new Map(untrackedContents(project.untracked, values));
  const dotEnv = dotEnvOf(project);
  const tracked = provided.has(dotEnv) ? null : trackedText(tree, dotEnv);
  if (tracked === 'too-large') return refused(invalid(`${dotEnv} is larger than ${FILE_LIMIT_BYTES} bytes.`));
  // Write the variables into a tracked `.env`. It is often an `env_file` too, and the containers that load it must get
  // the same passwords as the others.
  if (tracked !== null) provided.set(dotEnv, editedEnvFile(tracked.text, values.variables));
  // Unless a file names the project, use the target's name. Compose's default is the directory's name, which is the
  // same for every tree in the sandbox.
  const isNamed = project.files.some((file) => /^["']?name["']?\s*:/m.test(Object(trackedText(tree, file)).text ?? ''));
  const files = new Map([
    [DEFAULTS_FILE, envFileOf({ ...(!isNamed && { COMPOSE_PROJECT_NAME: target }), ...values.variables })],
    [VARIABLES_FILE, envFileOf(values.variables)],
    ...Array.from(provided, ([path, bytes]) => [join(TREE_PATH, path), bytes] as const),
  ]);
  if (substitute) files.set(SUBSTITUTE_FILE, Buffer.from(JSON.stringify(substitute)));
  const composeFiles = substitute ? [SUBSTITUTE_FILE] : project.files.map((file) => join(TREE_PATH, file));
  // The project's variables are read before `.env`, so that it can refer to them, and again after, to override it.
  const envFiles = [DEFAULTS_FILE, ...(provided.has(dotEnv) ? [join(TREE_PATH, dotEnv), VARIABLES_FILE] : [])];
  const template = await templateIn(tree, project);
  if (template !== null) {
    for (const [path, text] of template.cleaned) files.set(join(TREE_PATH, path), Buffer.from(text));
    files.set(OVERRIDE_FILE, Buffer.from(JSON.stringify(template.override)));
    files.set(TEMPLATE_ENV_FILE, templateEnvFile(template, values.variables, projectName(context, target)));
    envFiles.push(TEMPLATE_ENV_FILE);
    if (!substitute) composeFiles.push(OVERRIDE_FILE);
  }
  const args = [
    ...envFiles.map((file) => `--env-file=${file}`),
    ...composeFiles.map((file) => `--file=${file}`),
    ...project.profiles.map((profile) => `--profile=${profile}`),
    'config',
    ...options,
  ];
  const contents = Array.from(files, ([path, bytes]) => `${digestBytes(bytes)} ${path}`).toSorted();
  const key = digestJson([project.tree ?? tree, args, contents]);
  const known = outputs.get(key);
  const ended = known === undefined ? await runSandboxed(context, { tree, args, files }, signal) : ok(known);
  if (ended.ok && ended.value.code === 0) remember(key, ended.value);
  return ended;
}

/**
 * The cache of Compose's outputs. Planning, the build and each start need the same model, and a start needs it while
 * visitors wait.
 */
const outputs = new Map<string, ProgramEnd>();

/** Adds an output to the cache, and drops the least recently used ones. */
function remember(key: string, ended: ProgramEnd): void {
  outputs.delete(key);
  outputs.set(key, ended);
  let characters = 0;
  for (const [other, { stdout, stderr }] of [...outputs].toReversed()) {
    characters += stdout.length + stderr.length;
    if (characters > MEMORY_LIMIT_CHARACTERS && other !== key) outputs.delete(other);
  }
}

/** The model that Compose printed, or its error. */
export function modelOf(
  { code, stdout, stderr }: ProgramEnd,
  { project, values }: ConfigRequest,
): Outcome<ComposeModel> {
  const files = project.files.join(' and ');
  if (code !== 0) {
    const error = errorIn(values.redact(stderr)).replaceAll(`${TREE_PATH}/`, '').replaceAll(HOME_PATH, '~');
    return refused(invalid(`Compose cannot read ${files}: ${error.replace(/\.$/, '')}.`));
  }
  const model = modelSchema.safeParse(parseJsonOrNull(stdout));
  if (model.success) return ok(model.data);
  const where = model.error.issues[0]?.path.join('.') || 'its output';
  return refused(invalid(`Compose read ${files}, but Idunn does not understand ${where}.`));
}

export const invalid = (reason: string, remedy?: string): Refusal =>
  refusal('compose-invalid', reason, remedy === undefined ? {} : { remedy });

/** What Compose would print for a container that is built from this Dockerfile, and for its servers. */
export const loneModel = (request: ConfigRequest, dockerfile: string): ComposeModel =>
  (request.project.servers ?? []).reduce(
    (model, server) => withServerContainer(model, LONE_SERVICE, server),
    appModel(request, dockerfile),
  );

const appModel = ({ target, values }: ConfigRequest, dockerfile: string): ComposeModel => ({
  name: target,
  services: {
    [LONE_SERVICE]: {
      build: { context: TREE_PATH, dockerfile: escaped(dockerfile) },
      environment: Object.fromEntries(Object.entries(values.variables).map(([name, text]) => [name, escaped(text)])),
      networks: { default: null },
      restart: 'unless-stopped',
    },
  },
  networks: { default: { name: `${target}_default` } },
});

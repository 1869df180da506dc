// Reads a commit's project for the first time. It runs Compose repeatedly to find all missing variables and files.
import { relative } from 'node:path';
import type { SecretGrant } from '@idunn/config';
import { type Outcome, ok, parseJsonOrNull, type Refusal, refused } from '@idunn/kernel';
import type { ProjectDeclarations, ProjectOrder } from '@idunn/release';
import { readSecret } from '@idunn/system';
import { type ComposeModel, fileVariablesOf } from '../model.ts';
import { TREE_PATH } from '../names.ts';
import { mayHaveChecks } from './check-services.ts';
import { chooseFiles } from './choose-files.ts';
import { AS_JSON, type ConfigRequest, dotEnvOf, invalid, loneModel, modelOf, runConfig } from './config.ts';
import { templateIn, writeContents } from './coolify/in-tree.ts';
import type { CoolifyTemplate } from './coolify/template.ts';
import { declarationsOf } from './declared/declarations.ts';
import { withoutProxies, withoutServices } from './declared/left-out.ts';
import { withFileVariables } from './file-variables.ts';
import { itemsOf, tableOf } from './grants/findings.ts';
import { missingEnvFilesIn, requiredIn, unsetIn } from './messages.ts';
import { mountedEnvFiles, mountedPaths } from './paths.ts';
import type { ReadingContext } from './sandboxed.ts';
import { trackedAt, trackedText } from './tree.ts';
import { type ProjectValues, readValues, untrackedContents } from './values.ts';

/** The most runs of Compose for one commit. Each run stops at the first missing variable or env file. */
const READING_LIMIT = 128;
/**
 * The placeholder for a missing variable. It is valid as a port, a number and a name, so that Compose goes on to the
 * next missing variable.
 */
const STAND_IN = '1';

export interface InspectedProject {
  /** The request that Compose got. Its `untracked` also lists the env files that Idunn has made up. */
  readonly reading: ConfigRequest;
  /** `null` while a required variable is unset. */
  readonly model: ComposeModel | null;
  /** Compose's error, if it may come from the variables in `required` having been empty. */
  readonly failure?: Refusal;
  readonly required: readonly string[];
  /** The variables that are empty, or that a container is to inherit and does not get. */
  readonly unset: readonly string[];
  /** The env files that neither Git nor the binding has. */
  readonly madeFiles: readonly string[];
  /** The compose files, joined. */
  readonly text: string;
  /** Git tracks the project's `.env`. */
  readonly hasDotEnv: boolean;
  /** What the project and its services are called. Compose tells that even while a variable has a stand-in. */
  readonly names?: { readonly project: string; readonly services: readonly string[] };
  /** Only if the files were written for Coolify. */
  readonly template?: CoolifyTemplate;
  /** What the files declare for other proxies. Only with a model. */
  readonly declared?: ProjectDeclarations;
}

export async function inspectProject(
  context: ReadingContext,
  order: ProjectOrder,
  tree: string,
  signal: AbortSignal,
): Promise<Outcome<InspectedProject>> {
  const values = await valuesFor(context, order);
  if (!values.ok) return values;
  const chosen = chooseFiles(tree, order, values.value.variables);
  if (!chosen.ok) return chosen;
  const [template, written] = [await templateIn(tree, chosen.value), await writeContents(tree, chosen.value)];
  if (!written.ok) return written;

  const { target, profiles, untracked } = order;
  const stored = untrackedContents(untracked, values.value);
  const text = chosen.value.files.map((file) => stored.get(file) ?? Object(trackedText(tree, file)).text).join('\n');
  const assignedToFiles = Object.values(untracked).flatMap((file) => ('variables' in file ? file.variables : []));
  const madeEnvFile = {
    variables: Object.keys(values.value.variables)
      .filter((name) => !assignedToFiles.includes(name))
      .toSorted(),
  };

  const [required, madeFiles] = [new Set<string>(), new Set<string>()];
  const reading = (): ConfigRequest => ({
    target,
    tree,
    project: {
      ...(order.tree !== undefined && { tree: order.tree }),
      ...chosen.value,
      ...(order.servers && { servers: order.servers }),
      profiles,
      ...(order.jobServices && { jobServices: order.jobServices }),
      // The outline fills in the names. A preview is not worth the build of a check.
      ...(!order.isPreview && mayHaveChecks(text) && { checks: [] }),
      ...(order.leftOut && { leftOut: order.leftOut }),
      untracked: { ...Object.fromEntries([...madeFiles].map((path) => [path, madeEnvFile])), ...untracked },
    },
    values: {
      ...values.value,
      variables: { ...values.value.variables, ...Object.fromEntries([...required].map((name) => [name, STAND_IN])) },
    },
  });
  const inspection = (model: ComposeModel | null, unset: readonly string[]): InspectedProject => ({
    reading: reading(),
    model,
    required: [...required].toSorted(),
    unset: [...new Set(unset)].filter((name) => !required.has(name)).toSorted(),
    madeFiles: [...madeFiles].toSorted(),
    text,
    hasDotEnv: trackedAt(tree, dotEnvOf(chosen.value)) === 'file',
    ...(template && { template }),
  });
  if (chosen.value.dockerfile !== undefined) return ok(inspection(loneModel(reading(), chosen.value.dockerfile), []));

  const addMadeFiles = (paths: readonly string[]): void => {
    for (const path of paths) if (!Object.hasOwn(untracked, path)) madeFiles.add(path);
  };
  const envFilesByService = /\brequired\b|^include\b|\bextends\b/m.test(text)
    ? await envFilesOf(context, reading(), signal)
    : {};

  for (let count = 0; count < READING_LIMIT; count++) {
    const missingBefore = required.size + madeFiles.size;
    const ended = await runConfig(context, reading(), AS_JSON, signal);
    if (!ended.ok) return ended;
    const { stderr } = ended.value;
    const parsed = modelOf(ended.value, reading());
    if (parsed.ok) addMadeFiles(Object.keys(parsed.value.services).flatMap((name) => envFilesByService[name] ?? []));
    else addMadeFiles(missingEnvFilesIn(stderr).map((path) => relative(TREE_PATH, path)));
    for (const name of parsed.ok ? [] : requiredIn(stderr)) required.add(name);
    // This run revealed another missing variable or file, so run Compose again with a stand-in for it.
    if (required.size + madeFiles.size > missingBefore) continue;

    if (parsed.ok) {
      addMadeFiles(mountedEnvFiles(mountedPaths(parsed.value, (path) => trackedAt(tree, path))));
      const variables = await withFileVariables(context, reading(), parsed.value, signal);
      if (!variables.ok) return variables;
      const unsetFileVariables = fileVariablesOf(parsed.value).filter((name) => !Object.hasOwn(variables.value, name));
      const unset = [...unsetIn(stderr), ...inheritedIn(parsed.value), ...unsetFileVariables];
      const names = { project: parsed.value.name ?? target, services: Object.keys(parsed.value.services) };
      if (required.size > 0) return ok({ ...inspection(null, unset), names });
      // Read the declarations first, because a proxy that is left out still says what the websites need.
      const all = declarationsOf(parsed.value, template?.sites ?? [], (path) => Object(trackedText(tree, path)).text);
      const declared = withoutProxies(all, order.leftOut);
      return ok({ ...inspection(withoutServices(parsed.value, order.leftOut), unset), names, declared });
    }

    if (required.size > 0) return ok(inspection(null, unsetIn(stderr)));
    // An empty variable can break the file too, as in `${DATA}:/data`.
    for (const name of unsetIn(stderr)) required.add(name);
    return required.size === 0 ? parsed : ok({ ...inspection(null, []), failure: parsed.refusal });
  }
  return refused(invalid(`The project lacks more than ${READING_LIMIT} required variables and env files.`));
}

/** A generated secret gets its value once there is a plan, so the first plan is made with a stand-in. */
async function valuesFor({ secrets: sources }: ReadingContext, order: ProjectOrder): Promise<Outcome<ProjectValues>> {
  const pending: SecretGrant[] = [];
  for (const secret of order.secrets.filter(({ name }) => order.generated.includes(name)))
    if (!(await readSecret(secret, sources)).ok) pending.push(secret);
  const standIns = pending.flatMap(({ variables = [] }) => variables.map((name) => [name, STAND_IN] as const));
  const availableSecrets = order.secrets.filter((secret) => !pending.includes(secret));
  return readValues({ ...order.environment, ...Object.fromEntries(standIns) }, availableSecrets, sources);
}

/** The variables that containers inherit, written as `environment: [NAME]` without a value. */
const inheritedIn = ({ services }: ComposeModel): readonly string[] =>
  Object.values(services).flatMap(({ environment = {} }) =>
    Object.keys(environment).filter((name) => environment[name] === null),
  );

/**
 * The untracked env files of each service, from the model before interpolation. Compose silently drops a missing
 * optional file from the final model, and the service would then lack its variables.
 */
async function envFilesOf(
  context: ReadingContext,
  reading: ConfigRequest,
  signal: AbortSignal,
): Promise<Readonly<Record<string, readonly string[]>>> {
  const ended = await runConfig(context, reading, [...AS_JSON, '--no-interpolate'], signal);
  const services = tableOf(tableOf(ended.ok ? parseJsonOrNull(ended.value.stdout) : null)['services']);
  const untracked = (service: unknown): readonly string[] =>
    itemsOf(tableOf(service)['env_file'])
      .map((file) => String(tableOf(file)['path']))
      .filter((path) => path.startsWith(`${TREE_PATH}/`) && !path.includes('$'))
      .map((path) => relative(TREE_PATH, path))
      .filter((path) => trackedAt(reading.tree, path) === 'untracked');
  return Object.fromEntries(Object.entries(services).map(([name, service]) => [name, untracked(service)]));
}

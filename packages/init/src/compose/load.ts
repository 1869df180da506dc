// Puts the files of a compose project together, by chapters 5, 13 and 14 of https://github.com/compose-spec.
import { posix } from 'node:path';
import { isTable } from '@idunn/config/toml';
import { type Document, isNode, isPair, parseAllDocuments, visit } from 'yaml';
import { type ComposeVariables, envFileOf, interpolate, unsetMark, valueOf } from './interpolate.ts';
import { type ComposeService, type ComposeTable, listed, longForm, serviceOf, tableOf } from './service.ts';
import { dataOf } from './yaml-data.ts';

export interface ComposeText {
  /** Relative to the inspected directory, as all paths here. */
  readonly path: string;
  readonly text: string;
  readonly isTracked: boolean;
  /** The file has uncommitted changes. */
  readonly isChanged?: boolean;
}

/** Answers `undefined` for a file that is missing, or lies outside the repository. */
export type ComposeReader = (path: string) => ComposeText | undefined;

export interface ComposeProject {
  readonly name: string;
  readonly files: readonly string[];
  /** All files that were read for it, also those of variables. */
  readonly sources: readonly string[];
  readonly services: readonly ComposeService[];
  /** The services whose profiles are off. */
  readonly inactive: readonly ComposeService[];
  /** The keys beside `services`, such as `volumes`. */
  readonly top: ComposeTable;
}

/** Limits the depth and the total number of `include` and `extends`, and how many lines `parseLeniently` indents. */
const LIMITS = { depth: 16, steps: 1_000, indented: 64 };

interface Scope {
  readonly read: ComposeReader;
  readonly variables: ComposeVariables;
  readonly depth: number;
  readonly steps: { count: number };
}

type Parsed = ReturnType<typeof interpolated>;

/**
 * Later files override the first. `folder` names a project without a name, and `shell` overrides `.env`. Throws for a
 * missing or malformed file.
 */
export function loadCompose(
  files: readonly string[],
  reader: ComposeReader,
  folder = '',
  shell: ComposeVariables = new Map(),
): ComposeProject {
  const sources = new Set<string>();
  const read: ComposeReader = (path) => {
    sources.add(path);
    return reader(path);
  };

  const directory = posix.dirname(files[0] ?? '');
  const fromEnv = dotEnv([posix.join(directory, '.env')], read, shell);
  const ownName = files
    .map((file) => parseLeniently(read(file)?.text ?? '')[0]?.get('name'))
    .findLast((one) => typeof one === 'string');
  const variables = new Map([['COMPOSE_PROJECT_NAME', interpolate(ownName ?? folder, fromEnv)], ...fromEnv]);

  const { services, ...top } = mergeFiles(files, directory, { read, variables, depth: 0, steps: { count: 0 } });
  const links = Object.values(tableOf(services)).flatMap((one) => listed(tableOf(one)['links']).map(String));
  const networks = Object.entries(tableOf(top['networks'])).map(([key, one]) => [tableOf(one)['name'], key]);
  const all = Object.entries(tableOf(services)).map(([name, one]) =>
    serviceOf(name, tableOf(one), [
      ...links.flatMap((link) => (link.startsWith(`${name}:`) ? link.slice(name.length + 1) : [])),
      ...networks.flat().flatMap((network) => (typeof network === 'string' ? `${name}.${network}` : [])),
    ]),
  );
  if (all.length === 0) throw new Error('it has no services');

  const chosen = valueOf(variables.get('COMPOSE_PROFILES') ?? '').text.split(/\s*,\s*/);
  const enabled = all.filter(({ profiles }) => !profiles[0] || [...profiles, '*'].some((one) => chosen.includes(one)));
  // With no service active, Compose would start nothing. The profiles must then have come from its command line, so all
  // services are taken.
  const active = enabled.length > 0 ? enabled : all;
  return {
    files,
    name: valueOf(variables.get('COMPOSE_PROJECT_NAME') ?? '').text,
    sources: [...sources],
    services: active,
    inactive: all.filter((one) => !active.includes(one)),
    top,
  };
}

const dotEnv = (paths: readonly string[], read: ComposeReader, outer: ComposeVariables): ComposeVariables =>
  new Map([...paths.flatMap((path) => read(path) ?? []).flatMap((file) => [...envFileOf(file, outer)]), ...outer]);

function deeper(scope: Scope): Scope {
  scope.steps.count += 1;
  if (scope.depth < LIMITS.depth && scope.steps.count < LIMITS.steps) return { ...scope, depth: scope.depth + 1 };
  throw new Error('its extends or include go round in a circle, or are too many');
}

function mergeFiles(files: readonly string[], directory: string, scope: Scope): ComposeTable {
  let project: ComposeTable = {};
  for (const document of files.flatMap((file) => documentsOf(file, scope))) {
    const { include, services, ...rest } = document.data;
    for (const entry of listed(include)) {
      const { path = entry, project_directory: projectDirectory, env_file } = tableOf(entry);
      const locate = (paths: unknown) => listed(paths).map((one) => pathFrom(directory, one));
      const folder = locate(projectDirectory)[0] ?? posix.dirname(locate(path)[0] ?? '');
      const variables = dotEnv(env_file ? locate(env_file) : [posix.join(folder, '.env')], scope.read, scope.variables);
      project = mergeTables(project, mergeFiles(locate(path), folder, { ...deeper(scope), variables }));
    }

    const whole = Object.keys(tableOf(services)).map((name) => [name, withExtends(document, name, directory, scope)]);
    const own = { ...withFilePaths(rest, directory), services: Object.fromEntries(whole) };
    project = mergeTables(document.replaced.reduce(without, project), own);
  }

  const services = Object.entries(tableOf(project['services'])).map(([name, one]) => [
    name,
    withEnvFiles(tableOf(one), scope),
  ]);
  return { ...project, services: Object.fromEntries(services) };
}

const pathFrom = (directory: string, path: unknown): string => {
  const { text } = valueOf(String(path));
  return posix.isAbsolute(text) ? text : posix.join(directory, text);
};

/** Resolves the files of secrets and configs, which are relative to their own project's directory. */
function withFilePaths(top: ComposeTable, directory: string): ComposeTable {
  const resolved = (one: ComposeTable) => (one['file'] ? { ...one, file: pathFrom(directory, one['file']) } : one);
  const sections = ['secrets', 'configs'].filter((key) => isTable(top[key]));
  const entriesOf = (key: string) =>
    Object.entries(tableOf(top[key])).map(([name, one]) => [name, resolved(tableOf(one))]);
  return { ...top, ...Object.fromEntries(sections.map((key) => [key, Object.fromEntries(entriesOf(key))])) };
}

function withExtends(document: Parsed, name: string, directory: string, scope: Scope): ComposeTable {
  const { file, data, replaced } = document;
  const written = tableOf(data['services'])[name];
  if (!isTable(written)) throw new Error(`${file} has no service ${name}, or it is empty`);
  const { extends: base, ...own } = longForm(written, (path) => pathFrom(directory, path));
  if (base === undefined) return own;

  const { service = base, file: other } = tableOf(base);
  const [from = document] = other === undefined ? [] : documentsOf(pathFrom(directory, other), scope);
  const inherited = withExtends(from, String(service), other ? posix.dirname(from.file) : directory, deeper(scope));
  const paths = replaced.flatMap(([, owner, ...path]) => (owner === name ? [path] : []));
  return mergeTables(paths.reduce(without, inherited), own);
}

/**
 * Merges the env files into `environment`, whose own values win. Afterwards `env_file` lists only the required files
 * that are missing, and `x-env-files` lists all.
 */
function withEnvFiles(service: ComposeTable, { read, variables }: Scope): ComposeTable {
  const values = new Map<string, unknown>();
  const inline = Object.entries(tableOf(service['environment']));
  const known = new Map([...inline.filter((one): one is [string, string] => typeof one[1] === 'string'), ...variables]);
  const missing = listed(service['env_file']).filter((entry) => {
    const { path, required, format } = tableOf(entry);
    const file = read(String(path));
    for (const [name, value] of file ? envFileOf(file, known, format === 'raw', values as ComposeVariables) : [])
      values.set(name, value);
    return file === undefined && required !== 'false';
  });

  for (const [name, value] of inline) values.set(name, value ?? variables.get(name) ?? unsetMark(name));
  const passed = inline.flatMap(([name, one]) => (one === null ? name : []));
  const envFiles = [...listed(service['x-env-files']), ...listed(service['env_file'])];
  const environment = Object.fromEntries(values);
  return { ...service, environment, env_file: missing, 'x-passed': passed, 'x-env-files': envFiles };
}

/**
 * Parses YAML as leniently as Compose, which lets a quoted value continue at any indentation. Such a line is indented,
 * which changes no value, and the text is parsed again.
 */
function parseLeniently(text: string, retriesLeft = LIMITS.indented): readonly Document[] {
  const documents = parseAllDocuments(text, { merge: true, uniqueKeys: false, logLevel: 'error' });
  const [fault] = documents.flatMap(({ errors }) => errors);
  if (fault?.code !== 'MISSING_CHAR' || retriesLeft === 0) return documents;
  const [before, after] = [text.slice(0, fault.pos[0]), text.slice(fault.pos[0])];
  const indented = after.replace(/^\s*\n/, `$&${' '.repeat(80)}`);
  const reparsed = indented === after ? documents : parseLeniently(before + indented, retriesLeft - 1);
  return reparsed.every(({ errors }) => errors.length === 0) ? reparsed : documents;
}

function documentsOf(file: string, { read, variables }: Scope): readonly Parsed[] {
  const { text } = read(file) ?? {};
  if (text === undefined) throw new Error(`${file} is missing, too large, or outside the repository`);
  return parseLeniently(text).map((document) => interpolated(file, document, variables));
}

/** The interpolated document with every scalar as text, and the paths that are tagged `!reset` or `!override`. */
function interpolated(file: string, document: Document, variables: ComposeVariables) {
  const [fault] = document.errors;
  if (fault !== undefined) throw new Error(`${fault.message.split(/:?\n/)[0]} of ${file}`);
  const replaced: string[][] = [];
  visit(document, {
    // In Coolify's templates a mount may have its file's `content` inline. A $ is plain text there, so the key is
    // dropped before interpolation.
    Map: (_, map) => void (map.has('target') && map.delete('content')),
    Pair(_, pair, parents) {
      const tag = isNode(pair.value) ? pair.value.tag : undefined;
      if (tag === '!reset' || tag === '!override')
        replaced.push([...parents, pair].filter(isPair).map(({ key }) => String(key)));
      return tag === '!reset' ? visit.REMOVE : undefined;
    },
    Scalar(place, node) {
      // A number keeps its source text, because parsing would change a long id or the version 1.10.
      if (place === 'key' || node.value === null) return;
      const written = typeof node.value === 'number' ? node.source : node.toString();
      node.value = interpolate(written ?? '', variables);
    },
  });
  return { file, data: tableOf(dataOf(document)), replaced };
}

function without(table: ComposeTable, [key = '', ...rest]: readonly string[]): ComposeTable {
  const { [key]: inner, ...others } = table;
  return rest.length === 0 || inner === undefined ? others : { ...table, [key]: without(tableOf(inner), rest) };
}

/** Merges tables and appends lists. A command is replaced instead, and so is a mount with the same target. */
function mergeTables(base: ComposeTable, over: ComposeTable): ComposeTable {
  const entries = Object.entries(over).map(([key, override]) => {
    const old = base[key];
    if (isTable(old) && isTable(override)) return [key, mergeTables(old, override)];
    if (!Array.isArray(old) || !Array.isArray(override) || ['command', 'entrypoint', 'test'].includes(key))
      return [key, override];
    const identity = (one: unknown) => (key === 'volumes' ? tableOf(one)['target'] : JSON.stringify(one));
    return [key, [...new Map([...old, ...override].map((one) => [identity(one), one])).values()]];
  });
  return { ...base, ...Object.fromEntries(entries) };
}

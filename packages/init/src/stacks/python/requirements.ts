import { posix } from 'node:path';
import { tomlOrEmpty } from '@idunn/config/toml';
import { decodeJson } from '@idunn/kernel';
import { z } from 'zod';
import { FOR_DEVELOPMENT, FOR_OTHERS } from '../../declared/files.ts';
import { usedDockerfile } from '../../declared/index.ts';
import { type Facts, firstTracked, isTracked, type SourceText, textOf } from '../../facts.ts';

const FILES = ['/production', '/prod', '-production', '-prod', '', '/base', '/common', '/main', '/requirements'].map(
  (name) => `requirements${name}.txt`,
);
const INCLUDE = /^\s*(?:-r|--requirement)[ =]*(\S+)/gm;
const INSTALLS = /(?<!#.*)\b(?:uv (?:sync|export)|poetry (?:install|export)|pip3? install) [^&;\n]*/g;
const NAMES_SETS = /(?:(?:--(?:group|extras?|with|only)|-E)[ =]["']?|\.\[)([\w-]+(?:, ?[\w-]+)*)/g;
/** Optional drivers that compile only with the image's system packages. */
const NEEDS_HEADERS = /psycopg(?:2(?!-binary)|\[c|-c)|mysqlclient|python-ldap|auth-ldap|uwsgi/i;
const REQUIREMENT = /^\s*([A-Za-z0-9][\w.-]*)\s*(?:\[([^\]]*)\])?/;

const Sets = z.record(z.string(), z.array(z.unknown())).optional();
const Packages = z.record(z.string(), z.unknown()).optional();
const Pyproject = z.object({
  project: z
    .object({
      name: z.string().optional(),
      dependencies: z.array(z.string()).optional(),
      'optional-dependencies': Sets,
      scripts: Packages,
    })
    .optional(),
  'dependency-groups': Sets,
  'build-system': z.object({ 'build-backend': z.string().optional() }).optional(),
  tool: z
    .object({
      uv: z.object({}).optional(),
      fastapi: z.object({ entrypoint: z.string().optional() }).optional(),
      poetry: z
        .object({
          name: z.string().optional(),
          dependencies: Packages,
          group: z.record(z.string(), z.object({ dependencies: Packages })).optional(),
        })
        .optional(),
    })
    .optional(),
});
const Pinned = z.object({ version: z.string().optional(), markers: z.string().optional() });
const PipfileLock = z.object({ default: z.record(z.string(), Pinned) });
const WithExtras = z.object({ extras: z.array(z.string()) });

/**
 * Returns an empty object if pyproject.toml is missing or invalid. The installer reports the error with its location.
 */
export const pyprojectOf = (facts: Facts): z.infer<typeof Pyproject> =>
  Pyproject.safeParse(tomlOrEmpty(textOf(facts, 'pyproject.toml') ?? '')).data ?? {};

/** The requirements file for production, then the files that it includes. */
export function requirementFiles(facts: Facts): readonly SourceText[] {
  const first = firstTracked(facts, FILES);
  const paths = new Set(first === null || (first === 'requirements.txt' && prefersLockfile(facts)) ? [] : [first]);
  for (const path of paths) {
    for (const [, included = ''] of (textOf(facts, path) ?? '').matchAll(INCLUDE))
      paths.add(posix.join(posix.dirname(path), included));
  }
  return [...paths].map((path) => ({ path, text: textOf(facts, path) ?? '' }));
}

/** Beside a lockfile, requirements.txt is an export or a leftover, unless the image is built from it. */
const prefersLockfile = (facts: Facts): boolean =>
  firstTracked(facts, ['uv.lock', 'poetry.lock']) !== null &&
  !/^(?![^]* export )[^]* (?:-r|--requirement)\b/.test(imageInstalls(facts)) &&
  projectRequirements(facts).length > 0;

/** The requirements that pyproject.toml names, in the standard table or in Poetry's. */
export function projectRequirements(facts: Facts): readonly string[] {
  const { project, tool } = pyprojectOf(facts);
  const poetryRequirements = Object.entries(tool?.poetry?.dependencies ?? {})
    .filter(([name]) => name !== 'python')
    .map(([name, value]) => `${name}[${WithExtras.safeParse(value).data?.extras.join() ?? ''}]`);
  const optional = productionSets(facts).flatMap(({ requirements }) => requirements);
  const declared = [...(project?.dependencies ?? []), ...poetryRequirements, ...optional];
  return declared.length > 0 ? declared : pipenvRequirements(facts);
}

/** The pinned packages of Pipfile.lock, or else the names in the Pipfile. pip installs them. */
function pipenvRequirements(facts: Facts): readonly string[] {
  const lock = decodeJson(textOf(facts, 'Pipfile.lock') ?? 'null');
  const locked = Object.entries(PipfileLock.safeParse('value' in lock && lock.value).data?.default ?? {});
  const table = /^\[packages\]([^]*?)(?=^\[|(?![^]))/m.exec(textOf(facts, 'Pipfile') ?? '')?.[1] ?? '';
  if (locked.length === 0) return table.match(/(?<=^"?)[\w.-]+(?="?\s*=)/gm) ?? [];
  return locked.map(([name, { version = '', markers }]) => `${name}${version}${markers ? `; ${markers}` : ''}`);
}

/** The uv, Poetry and pip install commands of the app's Dockerfile, joined into one text. */
export const imageInstalls = (facts: Facts): string =>
  usedDockerfile(facts)?.text.replaceAll('\\\n', ' ').match(INSTALLS)?.join(' ') ?? '';

/** The extras and groups that the Dockerfile installs, or whose names say that a server needs them. */
export function productionSets(facts: Facts) {
  const { project, tool, 'dependency-groups': groups } = pyprojectOf(facts);
  const poetryGroups = Object.entries(tool?.poetry?.group ?? {}).map(
    ([name, { dependencies = {} }]) => [name, Object.keys(dependencies)] as const,
  );
  const installs = imageInstalls(facts);
  const installedSets = [...installs.matchAll(NAMES_SETS)].flatMap(([, list = '']) => list.split(/\s*,\s*/));
  const isNeeded = (kind: string, name: string, list: readonly unknown[]): boolean =>
    /^(?:prod|production|deploy|deployment|server)$/.test(name) ||
    ((installedSets.includes(name) || installs.includes(`--all-${kind}s`)) &&
      !NEEDS_HEADERS.test(list.join(' ')) &&
      ![FOR_DEVELOPMENT, FOR_OTHERS].some((pattern) => pattern.test(name)));
  const sets = (kind: 'extra' | 'group', candidates: readonly (readonly [string, readonly unknown[]])[]) =>
    candidates
      .filter(([name, list]) => isNeeded(kind, name, list))
      .map(([name, list]) => ({ kind, name, requirements: list.filter((entry) => typeof entry === 'string') }));
  const extras = Object.entries(project?.['optional-dependencies'] ?? {});
  return [...sets('extra', extras), ...sets('group', [...Object.entries(groups ?? {}), ...poetryGroups])];
}

/** The programs that installing the project itself provides. */
export function projectScripts(facts: Facts): readonly string[] {
  const { project, 'build-system': system } = pyprojectOf(facts);
  const isInstalled = system !== undefined && requirementFiles(facts).length === 0 && !isTracked(facts, 'poetry.lock');
  return isInstalled ? Object.keys(project?.scripts ?? {}) : [];
}

/** The normalised names of the Python packages that the program needs in production. */
export function needed(facts: Facts): readonly string[] {
  const lines = [...requirementFiles(facts).flatMap(({ text }) => text.split('\n')), ...projectRequirements(facts)];
  const names = lines.flatMap((line) => {
    const [, written, extras = ''] = REQUIREMENT.exec(line) ?? [];
    if (written === undefined) return [];
    const name = written.toLowerCase().replaceAll(/[_.]+/g, '-');
    return name === 'fastapi' && /standard|all/.test(extras) ? [name, 'uvicorn'] : [name];
  });
  return [...new Set(names)];
}

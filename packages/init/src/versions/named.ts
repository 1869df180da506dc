// Finds the versions of languages and package tools that a repository asks for.

import { posix } from 'node:path';
import { compareToolVersions, type ToolName } from '@idunn/kernel';
import {
  type AskedVersion,
  NODE_LINES,
  namePatternOf,
  satisfies,
  singleVersion,
  versionPatternOf,
  versionsAsked,
} from '@idunn/kernel/versions';
import { deploymentOf } from '../declared/index.ts';
import { anyOf, type Facts, textOf } from '../facts.ts';

export const TOP_VERSION_FILES = /^(?:\.[a-z]+-versions?|\.nvmrc|\.?mise\.toml)$/;
export const VERSION_FILES = anyOf(
  /(?:^|\/)(?:\.[a-z]+-versions?|\.nvmrc|\.?mise\.toml)$/,
  /(?:^|\/)(?:\.yarnrc\.yml|runtime\.txt|Pipfile|setup\.cfg|system\.properties|pnpm-lock\.yaml)$/,
);

interface NamedVersion extends AskedVersion {
  /** A range that the machine's own version must satisfy too. */
  readonly within?: string | undefined;
}

/** The oldest version that the current release of a framework runs on. */
const FLOORS: readonly (readonly [ToolName, string, string, RegExp])[] = [
  ['python', '3.12', 'Django 6', /(?:^|["'])django *(?:[=~>]=|= *"[~^]?) *6\b/im],
  ['python', '3.10', 'Django 5', /(?:^|["'])django *(?:[=~>]=|= *"[~^]?) *5\b/im],
  ['node', '22.12', 'Astro 6', /"astro": *"\D?6\./],
  ['node', '20.19', 'its framework', /"(?:vite": *"\D?[78]|next": *"\D?16|nuxt": *"\D?4|@angular\/core": *"\D?2\d)\./],
  ['java', '17', 'Spring Boot 3', /spring.boot[\w.-]*(?:<\/artifactId>\s*<version)?>[34]\./],
  ['ruby', '3.2', 'Rails 8', /^ {4}rails \(8\./m],
];
const PACKAGE_LISTS =
  /^(?:requirements[\w/-]*\.txt|pyproject\.toml|setup\.(?:cfg|py)|package\.json|Gemfile\.lock|pom\.xml)$/;

/** The lower bounds that frameworks and Python's classifiers imply. */
const floorsOf = ({ texts }: Facts, tool: ToolName): readonly NamedVersion[] =>
  texts
    .filter(({ path }) => PACKAGE_LISTS.test(path))
    .flatMap(({ path, text }) => {
      const listed = tool === 'python' ? text.match(/(?<=Language :: Python :: )3\.\d+/g) : null;
      const floors = FLOORS.filter(([name, , , pattern]) => name === tool && pattern.test(text));
      return [
        ...floors.map(([, floor, name]) => ({ range: `>=${floor}`, file: `${name} in ${path}` })),
        ...(listed ? [{ range: `>=${listed.toSorted(compareToolVersions)[0]}`, file: `a classifier of ${path}` }] : []),
      ];
    });

const PNPM_LOCK = /^lockfileVersion: '?(\d+)/;
/** The pnpm version for each old lockfile format. Later versions of pnpm refuse these formats. */
const PNPM_OF_LOCK: Readonly<Record<string, string>> = { 5: '7', 6: '8' };

/** Every version that the repository names for a tool, the most binding first. `directories` are those of the steps. */
export function namedVersions(facts: Facts, tool: ToolName, directories: readonly string[]): readonly NamedVersion[] {
  const [name, version] = [namePatternOf(tool), versionPatternOf(tool)];
  const root = facts.workspace?.root;
  const read = (file: string): string =>
    textOf(facts, file) ??
    (root && file === posix.join(root.path, 'package.json') ? JSON.stringify(root.manifest) : '');
  const top = posix.relative(`/${facts.prefix}`, '/') || '.';
  const searched = [...new Set([...directories, '.', root?.path ?? '.', top])];
  const { pins: pinned, ranges } = versionsAsked(tool, searched, read);
  const locks = tool === 'pnpm' ? searched.map((directory) => posix.join(directory, 'pnpm-lock.yaml')) : [];

  const tag = tool === 'node' ? String.raw`(\d+(?:\.\d+){0,2}|${Object.keys(NODE_LINES).join('|')})` : version;
  const image = new RegExp(
    String.raw`^(?:(?:FROM\s+(?:--\S+\s+)?|COPY\s.*--from=)(?:\S+/)?${name}:|ARG ${name}_VERSION="?)${tag}`,
    'im',
  );
  const builtWith = [
    ...deploymentOf(facts).dockerfiles.flatMap(({ path: file, text, isOfApp, isForDevelopment }) => {
      const range = isOfApp && !isForDevelopment ? image.exec(withArguments(text))?.[1] : undefined;
      const line = NODE_LINES[range ?? ''];
      if (line !== undefined) return { range: line, file: `node:${range} in ${file}` };
      // `python:3` and `golang:1` name no release.
      return range === undefined || /^[134]$/.test(range) ? [] : { range, file };
    }),
    ...locks.flatMap((file) => {
      const format = PNPM_LOCK.exec(read(file))?.[1];
      return format === undefined ? [] : { range: PNPM_OF_LOCK[format] ?? '>=9', file };
    }),
  ];

  // The version that the app is really built with takes precedence over a range that includes it. Go is exempt, because
  // any newer Go builds the same program.
  const narrows = ({ range }: NamedVersion): boolean =>
    tool !== 'go' &&
    /^\d/.test(range) &&
    ranges.every(
      (declared) => !singleVersion(declared.range)?.includes('.') && satisfies(`${range}.9999`, declared.range),
    );
  const narrowed = builtWith.filter(narrows).map((built) => ({ ...built, within: ranges[0]?.range }));

  // If all ranges are lower bounds, the frameworks' bounds are added, and the highest then comes first.
  const lowerBound = ({ range }: NamedVersion): string => /^>= ?([\d.]+)$/.exec(range)?.[1] ?? '';
  const floors = ranges.every(lowerBound) ? floorsOf(facts, tool) : [];
  const bounds = [...ranges, ...floors];
  if (floors.length > 0) bounds.sort((one, other) => compareToolVersions(lowerBound(other), lowerBound(one)));
  // A pom's Java level is dropped if a framework needs more. It only sets the class files' format, which a newer JDK
  // can write too.
  const pins = pinned.filter(
    ({ file, range }) => !file.endsWith('pom.xml') || floors.every((floor) => satisfies(range, floor.range)),
  );
  return [...pins, ...narrowed, ...bounds, ...builtWith];
}

/** A Dockerfile whose `FROM` lines have the defaults of its arguments filled in. */
const withArguments = (text: string): string =>
  text.replaceAll(
    /(?<=^FROM .*)\$\{?(\w+)\}?/gm,
    (_, name) => new RegExp(`^ARG ${name}="?([^"\\s]*)`, 'm').exec(text)?.[1] ?? '',
  );

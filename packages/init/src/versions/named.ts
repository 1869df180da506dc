import { posix } from 'node:path';
import { compareToolVersions, type ToolName } from '@idunn/kernel';
import { deploymentOf } from '../declared/index.ts';
import { anyOf, type Facts, textOf } from '../facts.ts';
import { satisfies, singleVersion } from './range.ts';

export const TOP_VERSION_FILES = /^(?:\.[a-z]+-versions?|\.nvmrc|\.?mise\.toml)$/;
export const VERSION_FILES = anyOf(
  /(?:^|\/)(?:\.[a-z]+-versions?|\.nvmrc|\.?mise\.toml)$/,
  /(?:^|\/)(?:\.yarnrc\.yml|runtime\.txt|Pipfile|setup\.cfg|system\.properties|pnpm-lock\.yaml)$/,
);

/** A version or a range, and the file that names it. */
interface NamedVersion {
  readonly range: string;
  readonly file: string;
  /** A range that the machine's own version must satisfy too. */
  readonly within?: string | undefined;
}

type Place = readonly [file: string, pattern: RegExp];

const FIRST_LINE = /^(?:[a-z]+-|v)?(\d+(?:\.\d+){0,2})/m;
const inManifest = (field: string, name: string): Place => [
  'package.json',
  new RegExp(String.raw`"${field}"\s*:\s*\{[^}]*"${name}"\s*:\s*"([^"]+)"`),
];
const ofManager = (name: string): readonly Place[] => [
  // Corepack takes only a whole version, so `yarn@1.0` pins no more than the release line.
  ['package.json', new RegExp(String.raw`"packageManager"\s*:\s*"${name}@(\d+(?:\.\d+\.\d+)?)`)],
  inManifest('volta', name),
];
const JAVA_IN_GRADLE =
  /(?:JavaLanguageVersion\.of\(|jvmToolchain\(|Compatibility\s*=\s*(?:JavaVersion\.VERSION_|["'])?)(?:1[._])?(\d+)/;

/** The files that name one version, as version managers and platforms read them. */
const PINS: Partial<Record<ToolName, readonly Place[]>> = {
  python: [
    ['.python-version', FIRST_LINE],
    ['runtime.txt', /^python-(\d+(?:\.\d+)*)/m],
    ['Pipfile', /^python_(?:full_)?version\s*=\s*["']([\d.]+)/m],
  ],
  node: [
    ['.nvmrc', /^(?:v(?=\d)|lts\/(?=[a-z])|(?=\d))([\d.]+|[a-z]+)/m],
    ['.node-version', FIRST_LINE],
    inManifest('volta', 'node'),
  ],
  ruby: [['.ruby-version', FIRST_LINE]],
  java: [
    ['system.properties', /^java\.runtime\.version\s*=\s*(?:[a-z]+-)?(?:1\.)?(\d+)/m],
    ['pom.xml', /<(?:java\.version|maven\.compiler\.(?:release|target|source)|release)>\s*(?:1\.)?(\d+)/],
    ['build.gradle', JAVA_IN_GRADLE],
    ['build.gradle.kts', JAVA_IN_GRADLE],
    ['.java-version', /^(?:[a-z]+\d*-)?(?:1\.)?(\d+)/m],
  ],
  // A plugin seldom works with another major version than the wrapper's.
  gradle: [['gradle/wrapper/gradle-wrapper.properties', /gradle-(\d+)\./]],
  pnpm: ofManager('pnpm'),
  yarn: [...ofManager('yarn'), ['.yarnrc.yml', /^yarnPath:.*yarn-(\d+(?:\.\d+)*)/m]],
  bun: [...ofManager('bun'), ['.bun-version', FIRST_LINE]],
};

const RANGES: Partial<Record<ToolName, readonly Place[]>> = {
  python: [
    ['pyproject.toml', /^\s*(?:requires-)?python\s*=\s*["']([^"']+)/m],
    ['setup.cfg', /^python_requires *= *(.+)/m],
  ],
  ruby: [['Gemfile', /^ruby[ (]+((?:["'][^"']+["'],? *)+)/m]],
  go: [['go.mod', /^(?:toolchain go|go (?![^]*^toolchain go))(\d+(?:\.\d+)*)/m]],
  uv: [['pyproject.toml', /^required-version\s*=\s*["']([^"']+)/m]],
  ...Object.fromEntries(['node', 'pnpm', 'yarn', 'bun'].map((name) => [name, [inManifest('engines', name)]])),
};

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

const PNPM_LOCK: Place = ['pnpm-lock.yaml', /^lockfileVersion: '?(\d+)/];
/** Each of these formats is refused by later versions. */
const PNPM_OF_LOCK: Readonly<Record<string, string>> = { 5: '7', 6: '8' };

const NODE_LINES: Readonly<Record<string, string>> = {
  gallium: '16',
  hydrogen: '18',
  iron: '20',
  jod: '22',
  krypton: '24',
  lts: '24',
};
/** Other names of a tool, in version managers and as images. */
const NAMES: Partial<Record<ToolName, string>> = {
  node: 'node(?:js)?',
  go: 'go(?:lang)?',
  java: '(?:java|openjdk|eclipse-temurin|amazoncorretto)',
};

/** Every version that the repository names for a tool, the most binding first. `directories` are those of the steps. */
export function namedVersions(facts: Facts, tool: ToolName, directories: readonly string[]): readonly NamedVersion[] {
  const name = NAMES[tool] ?? tool;
  const version = tool === 'java' ? String.raw`(\d+)` : String.raw`(\d+(?:\.\d+){0,2})`;
  const managed = new RegExp(String.raw`^${name}[ \t=]+[["']*(?:[a-z]+-)?${version}`, 'm');
  const root = facts.workspace?.root;
  const read = (file: string): string =>
    textOf(facts, file) ??
    (root && file === posix.join(root.path, 'package.json') ? JSON.stringify(root.manifest) : '');
  const top = posix.relative(`/${facts.prefix}`, '/') || '.';
  const find = (places: readonly Place[], meant = (found: string) => NODE_LINES[found] ?? found): NamedVersion[] =>
    places.flatMap(([base, pattern]) =>
      [...new Set([...directories, '.', root?.path ?? '.', top])].flatMap((directory) => {
        const file = posix.join(directory, base);
        const found = pattern.exec(read(file))?.[1]?.replaceAll(/["']/g, '');
        return found === undefined ? [] : [{ range: base === 'go.mod' ? `>=${found}` : meant(found), file }];
      }),
    );
  const ranges = find(RANGES[tool] ?? []);
  const tag = tool === 'node' ? String.raw`(\d+(?:\.\d+){0,2}|${Object.keys(NODE_LINES).join('|')})` : version;
  const image = new RegExp(
    String.raw`^(?:(?:FROM\s+(?:--\S+\s+)?|COPY\s.*--from=)(?:\S+/)?${name}:|ARG ${name}_VERSION="?)${tag}`,
    'im',
  );
  const used = [
    ...deploymentOf(facts).dockerfiles.flatMap(({ path: file, text, isOfApp, isForDevelopment }) => {
      const range = isOfApp && !isForDevelopment ? image.exec(withArguments(text))?.[1] : undefined;
      const line = NODE_LINES[range ?? ''];
      if (line !== undefined) return { range: line, file: `node:${range} in ${file}` };
      // `python:3` and `golang:1` name no release.
      return range === undefined || /^[134]$/.test(range) ? [] : { range, file };
    }),
    ...find(tool === 'pnpm' ? [PNPM_LOCK] : [], (format) => PNPM_OF_LOCK[format] ?? '>=9'),
  ];
  // What the app is really built with beats a range that only admits it. Any newer Go builds the same program.
  const narrows = ({ range }: NamedVersion): boolean =>
    tool !== 'go' &&
    /^\d/.test(range) &&
    ranges.every((one) => !singleVersion(one.range)?.includes('.') && satisfies(`${range}.9999`, one.range));
  const managers = ['.tool-versions', 'mise.toml', '.mise.toml'].map((file): Place => [file, managed]);
  const narrowed = used.filter(narrows).map((one) => ({ ...one, within: ranges[0]?.range }));
  // Of ranges that are open above, the highest holds.
  const lowest = ({ range }: NamedVersion): string => /^>= ?([\d.]+)$/.exec(range)?.[1] ?? '';
  const floors = ranges.every(lowest) ? floorsOf(facts, tool) : [];
  const bounds = [...ranges, ...floors];
  if (floors.length > 0) bounds.sort((one, other) => compareToolVersions(lowest(other), lowest(one)));
  // A pom's level is that of its class files, which a newer JDK also writes.
  const pins = find([...(PINS[tool] ?? []), ...managers]).filter(
    ({ file, range }) => !file.endsWith('pom.xml') || floors.every((floor) => satisfies(range, floor.range)),
  );
  return [...pins, ...narrowed, ...bounds, ...used];
}

/** A Dockerfile whose `FROM` lines have the defaults of its arguments filled in. */
const withArguments = (text: string): string =>
  text.replaceAll(
    /(?<=^FROM .*)\$\{?(\w+)\}?/gm,
    (_, name) => new RegExp(`^ARG ${name}="?([^"\\s]*)`, 'm').exec(text)?.[1] ?? '',
  );

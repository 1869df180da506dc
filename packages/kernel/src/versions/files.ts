// The files in which a repository names the versions of its tools.
import { posix } from 'node:path';
import type { ToolName } from '../tools.ts';

/** A version or a range, and the file that names it. */
export interface AskedVersion {
  readonly range: string;
  readonly file: string;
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
  // Use the wrapper's major version, because Gradle plugins seldom work with another one.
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

export const NODE_LINES: Readonly<Record<string, string>> = {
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

const MANAGERS = ['.tool-versions', 'mise.toml', '.mise.toml'];

export const VERSION_FILE_NAMES: ReadonlySet<string> = new Set([
  ...MANAGERS,
  ...[...Object.values(PINS), ...Object.values(RANGES)].flat().map(([file]) => posix.basename(file)),
]);

export const namePatternOf = (tool: ToolName): string => NAMES[tool] ?? tool;
export const versionPatternOf = (tool: ToolName): string =>
  tool === 'java' ? String.raw`(\d+)` : String.raw`(\d+(?:\.\d+){0,2})`;

/**
 * Finds the versions of a tool that the files in these directories ask for, in order of priority. `read` must return an
 * empty string for a missing file.
 */
export function versionsAsked(
  tool: ToolName,
  directories: readonly string[],
  read: (file: string) => string,
): { readonly pins: readonly AskedVersion[]; readonly ranges: readonly AskedVersion[] } {
  const find = (places: readonly Place[] = []): AskedVersion[] =>
    places.flatMap(([base, pattern]) =>
      [...new Set(directories)].flatMap((directory) => {
        const file = posix.join(directory, base);
        const found = pattern.exec(read(file))?.[1]?.replaceAll(/["']/g, '');
        if (found === undefined) return [];
        const version = Object.hasOwn(NODE_LINES, found) ? String(NODE_LINES[found]) : found;
        return { range: base === 'go.mod' ? `>=${version}` : version, file };
      }),
    );
  const line = String.raw`^${namePatternOf(tool)}[ \t=]+[["']*(?:[a-z]+-)?${versionPatternOf(tool)}`;
  const managers = MANAGERS.map((file): Place => [file, new RegExp(line, 'm')]);
  return { pins: find([...(PINS[tool] ?? []), ...managers]), ranges: find(RANGES[tool]) };
}

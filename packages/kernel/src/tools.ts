import { byServerKind, INSTALLABLE_SERVER_KINDS, SERVERS } from './server-kinds.ts';

/**
 * The languages, package tools and servers that Idunn can install, each with the programs that it brings. The names
 * are those of `[tools]` in a recipe.
 */
export const TOOL_PROGRAMS = {
  python: ['python3', 'python', 'pip', 'pip3'],
  node: ['node', 'npm', 'npx'],
  ruby: ['ruby', 'bundle', 'bundler', 'gem', 'irb'],
  go: ['go', 'gofmt'],
  java: ['java', 'javac', 'jar', 'keytool'],
  uv: ['uv', 'uvx'],
  poetry: ['poetry'],
  pnpm: ['pnpm', 'pnpx'],
  yarn: ['yarn'],
  bun: ['bun'],
  maven: ['mvn'],
  gradle: ['gradle'],
  ...byServerKind(INSTALLABLE_SERVER_KINDS, (kind) => SERVERS[kind].tool.programs),
} as const;

export type ToolName = keyof typeof TOOL_PROGRAMS;

export const TOOL_NAMES = Object.keys(TOOL_PROGRAMS) as readonly ToolName[];

/** Orders versions such as `3.9` and `3.12.1`. A missing number counts as 0. */
export function compareToolVersions(a: string, b: string): number {
  const [left = [], right = []] = [a, b].map((version) => version.split('.').map(Number));
  return [0, 1, 2, 3].map((at) => (left[at] ?? 0) - (right[at] ?? 0)).find((step) => step !== 0) ?? 0;
}

import {
  compareToolVersions,
  type Outcome,
  ok,
  refusal,
  refused,
  SERVER_KINDS,
  SERVERS,
  type ToolName,
} from '@idunn/kernel';

/** For these tools, a new minor version is incompatible. For all other tools, only a new major version is. */
const BY_MINOR: readonly string[] = [
  'python',
  'ruby',
  'go',
  ...SERVER_KINDS.filter((kind) => SERVERS[kind].majorNumbers === 2),
];

export const isVersionOf = (asked: string, version: string): boolean => `${version}.`.startsWith(`${asked}.`);

/**
 * Chooses the newest offered version that begins with `asked`. If there is none, it chooses the nearest version with
 * the same minor version, or else in the same release line. It prefers the next newer version to an older one.
 */
export function chooseVersion(name: ToolName, asked: string, offered: readonly string[]): Outcome<string> {
  const sorted = offered.filter((version) => /^\d+(?:\.\d+)*$/.test(version)).toSorted(compareToolVersions);
  const nearest = (versions: readonly string[]) =>
    versions.find((version) => compareToolVersions(version, asked) > 0) ?? versions.at(-1);
  let chosen = sorted.findLast((version) => isVersionOf(asked, version));
  for (let numbers = asked.split('.').length - 1; numbers >= (BY_MINOR.includes(name) ? 2 : 1); numbers--) {
    const line = asked.split('.', numbers).join('.');
    chosen ??= nearest(sorted.filter((version) => isVersionOf(line, version)));
  }
  if (chosen !== undefined) return ok(chosen);

  const suggestion = nearest(sorted);
  const change =
    suggestion === undefined ? '' : `Write ${name} = "${suggestion}", the nearest, under [tools] of the recipe. `;
  const forTool = `${change}A Dockerfile can bring any version: idunn init --builder dockerfile --overwrite.`;
  const forServer = suggestion
    ? `Take the nearest: idunn add ${name} ${suggestion}`
    : 'Use a hosted server, or an image.';
  const remedy = name in SERVERS ? forServer : forTool;
  return refused(refusal('host-program-missing', `${name} ${asked} cannot be had for this machine.`, { remedy }));
}

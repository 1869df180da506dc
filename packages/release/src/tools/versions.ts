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

/** These tools change incompatibly with their second number, the others with their first. */
const BY_MINOR: readonly string[] = [
  'python',
  'ruby',
  'go',
  ...SERVER_KINDS.filter((kind) => SERVERS[kind].majorNumbers === 2),
];

export const isVersionOf = (asked: string, version: string): boolean => `${version}.`.startsWith(`${asked}.`);

/**
 * The newest version that begins with the one asked for. If there is none, the nearest of its minor version, or else of
 * its release line: the next newer one before an older one.
 */
export function chooseVersion(name: ToolName, asked: string, offered: readonly string[]): Outcome<string> {
  const all = offered.filter((version) => /^\d+(?:\.\d+)*$/.test(version)).toSorted(compareToolVersions);
  const nearest = (versions: readonly string[]) =>
    versions.find((version) => compareToolVersions(version, asked) > 0) ?? versions.at(-1);
  let found = all.findLast((version) => isVersionOf(asked, version));
  for (let numbers = asked.split('.').length - 1; numbers >= (BY_MINOR.includes(name) ? 2 : 1); numbers--) {
    const line = asked.split('.', numbers).join('.');
    found ??= nearest(all.filter((version) => isVersionOf(line, version)));
  }
  if (found !== undefined) return ok(found);
  const other = nearest(all);
  const change = other === undefined ? '' : `Write ${name} = "${other}", the nearest, under [tools] of the recipe. `;
  const forTool = `${change}A Dockerfile can bring any version: idunn init --builder dockerfile --overwrite.`;
  const forServer = other ? `Take the nearest: idunn add ${name} ${other}` : 'Use a hosted server, or an image.';
  const remedy = name in SERVERS ? forServer : forTool;
  return refused(refusal('host-program-missing', `${name} ${asked} cannot be had for this machine.`, { remedy }));
}

import { digestJson } from '@idunn/kernel';

const BRANCHES = 'refs/heads/';
const PULL = /^refs\/(?:pull|merge-requests)\/(\d+)\/head$/;

export const refOfBranch = (branch: string): string => BRANCHES + branch;
export const branchOf = (ref: string): string | null => (ref.startsWith(BRANCHES) ? ref.slice(BRANCHES.length) : null);

/** The refs that a pull request may have. GitHub and Forgejo use the first form, and GitLab the second. */
export const refsOfPull = (pull: number): string[] => [`refs/pull/${pull}/head`, `refs/merge-requests/${pull}/head`];
export const pullOf = (ref: string): number | null => Number(PULL.exec(ref)?.[1]) || null;

export const titleOf = (ref: string): string => branchOf(ref) ?? `pull request ${pullOf(ref)}`;

const slugOf = (text: string, length: number): string =>
  text
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(0, length)
    .replaceAll(/^-|-$/g, '');

const joined = (...words: readonly string[]): string => words.filter(Boolean).join('-');

/**
 * The name of a preview's service, and the first label of its host. Whatever the branch is called, the name has at most
 * 48 characters: a-z, 0-9 and inner hyphens. The digest keeps `fix/a` and `Fix-A` apart.
 */
export const previewName = (service: string, ref: string): string =>
  joined(slugOf(service, 20), slugOf(branchOf(ref) ?? `pr-${pullOf(ref)}`, 20), digestJson([service, ref]).slice(-6));

/** The name of a preview's copy of a part, such as `PREVIEW-redis` for `shop-redis`. It has at most 63 characters. */
export function partName(preview: string, service: string, part: string): string {
  const suffix = part.startsWith(`${service}-`) ? part.slice(service.length + 1) : null;
  const fits = suffix !== null && suffix.length <= 14;
  return joined(preview, fits ? suffix : joined(slugOf(suffix ?? part, 9), digestJson(part).slice(-4)));
}

/** `*` matches any text, slashes too. All other characters stand for themselves. */
export function matches(pattern: string, branch: string): boolean {
  const [first = '', ...middle] = pattern.split('*');
  const last = middle.pop();
  if (last === undefined) return branch === first;
  let end = branch.startsWith(first) ? first.length : -1;
  for (const piece of middle) {
    const at = end < 0 ? -1 : branch.indexOf(piece, end);
    end = at < 0 ? -1 : at + piece.length;
  }
  return end >= 0 && branch.slice(end).endsWith(last);
}

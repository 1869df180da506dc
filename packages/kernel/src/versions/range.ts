import { compareToolVersions } from '../tools.ts';

const COMPARISON = /(~>|~=|[<>=!]=?=?|[~^])?\s*v?(\d+(?:\.\d+)*)(?:\.[x*])*/g;

/** Whether a version is in a range as npm, Python or Bundler write it. A range without a number admits all. */
export const satisfies = (version: string, range: string): boolean =>
  range.split('||').some((part) =>
    [...part.replace(/(\S+) - (\S+)/, '>=$1 <=$2').matchAll(COMPARISON)].every(([, operator = '', bound = '']) => {
      const length = bound.split('.').length;
      const shares = (count: number): boolean =>
        compareToolVersions(version.split('.', count).join('.'), bound.split('.', count).join('.')) === 0;
      const order = shares(length) ? 0 : compareToolVersions(version, bound);
      // For these operators, the version must share this many leading numbers with the bound.
      const fixed = { '^': 1, '~': Math.min(length, 2), '~=': length - 1 || 1, '~>': length - 1 || 1 }[operator];
      if (fixed !== undefined) return order >= 0 && shares(fixed);
      // `>` compares the whole version, because in Python 3.9.1 satisfies `>3.9`.
      const above = compareToolVersions(version, bound) > 0;
      return (
        { '>=': order >= 0, '>': above, '<=': order <= 0, '<': order < 0, '!=': order !== 0 }[operator] ?? order === 0
      );
    }),
  );

/** Returns the version if the range names just one, as `v22`, `3.12.*` and `==3.12.4` do. */
export const singleVersion = (range: string): string | undefined =>
  /^\s*=*\s*v?(\d+(?:\.\d+){0,2})(?:\.[x*])*\s*$/.exec(range)?.[1];

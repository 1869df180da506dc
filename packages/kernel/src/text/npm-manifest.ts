import { decodeJson } from './json.ts';

/** The project's own scripts that npm and Yarn run during an install. */
const LIFECYCLE = 'preinstall install postinstall prepublish preprepare prepare postprepare dependencies'.split(' ');
/** Packages whose own install script reads the project around them, or writes into it. */
const READS_PROJECT = ['@prisma/client', 'prisma', 'msw', 'simple-git-hooks', 'lefthook', 'pre-commit'];
/** Matches a local path in the JSON of dependencies or overrides. */
const LOCAL = /":"(?:file:|link:|\.{1,2}(?:\/|")|~\/|\/|[^":]*\.(?:tgz|tar\.gz|tar)")/;

/**
 * Explains why installing this package.json's packages may read the project's source. Returns `null` if there is no
 * sign of that.
 */
export function whyInstallReadsSource(packageJson: string | Uint8Array, hasBindingGyp: boolean): string | null {
  const read = decodeJson(packageJson);
  const manifest: Readonly<Record<string, object | null | undefined>> = Object('value' in read ? read.value : null);
  const { scripts, workspaces, dependencies, devDependencies, optionalDependencies, overrides, resolutions } = manifest;
  const script = LIFECYCLE.find((name) => Object.hasOwn(scripts ?? {}, name));
  if (script !== undefined) return `scripts.${script} of package.json may read the source`;
  if (workspaces !== undefined) return 'the workspaces of package.json are a part of the source';
  if (hasBindingGyp) return 'the source is compiled by binding.gyp';
  const wanted = { ...dependencies, ...devDependencies, ...optionalDependencies };
  if (LOCAL.test(JSON.stringify([wanted, overrides, resolutions]))) return 'package.json depends on a local path';
  const reader = READS_PROJECT.find((name) => Object.hasOwn(wanted, name));
  return reader === undefined ? null : `the install script of ${reader} reads the source`;
}

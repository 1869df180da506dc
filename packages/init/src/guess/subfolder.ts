import { posix } from 'node:path';
import type { Facts } from '../facts.ts';
import type { BuildStep } from '../model.ts';
import { joined } from '../paths.ts';
import { LOCKFILES } from '../stacks/node/managers.ts';
import { findWorkspace } from '../workspace.ts';

const PYTHON = /^(?:requirements[\w/-]*\.txt|pyproject\.toml|Pipfile(?:\.lock)?|(?:uv|poetry)\.lock)$/;
/** Files at the top that say how the app in a subfolder is run, or in which version of its language. */
const DEPLOYMENT = /^(?:Procfile|Dockerfile|app\.json|fly\.toml|[\w.-]*(?:compose|render)[\w.-]*\.ya?ml|\.[\w.-]+)$/;

/** The facts of a subfolder. With `isApp`, the deployment files at the top count as its own. */
export function factsIn(facts: Facts, folder: string, isApp = false): Facts {
  if (folder === '.') return facts;
  const isInside = (path: string): boolean => path.startsWith(`${folder}/`);
  const from = (path: string): string => posix.relative(`/${folder}`, `/${path}`);
  const ownFiles = facts.tracked.filter(isInside).map(from);
  const workspace = LOCKFILES.some((one) => ownFiles.includes(one))
    ? null
    : findWorkspace(folder, facts.tracked, facts.texts);
  const shared = (workspace?.needed ?? []).filter((one) => one.atRunTime).map(({ path }) => posix.join(folder, path));

  // The subfolder inherits some files from the top: a Django project without a list of packages gets that list, and a
  // member of a uv workspace gets the lockfile.
  const isMember = facts.texts.some(({ path, text }) => path === 'pyproject.toml' && text.includes('uv.workspace]'));
  const hasNoPackages = ownFiles.includes('manage.py') && !ownFiles.some((path) => PYTHON.test(path));
  const isInherited = (path: string): boolean =>
    hasNoPackages ? PYTHON.test(path) : isMember && path === 'uv.lock' && ownFiles.includes('pyproject.toml');
  const inherited = facts.tracked.filter(
    (path) => (isInherited(path) || (isApp && DEPLOYMENT.test(path))) && !ownFiles.includes(path),
  );

  // Commands and paths in the inherited files are rewritten to be relative to the subfolder.
  const literal = folder.replaceAll(/[^\w/-]/g, '\\$&');
  const name = `(?:\\./)?${literal}`;
  const changesFolder = new RegExp(`cd ${name}/? *(?:&&|;) *|--(?:chdir|app-dir)[ =]${name}/? `, 'g');
  const folderPrefix = new RegExp(`(?<=[\\s"'=])(?:${name}/|\\./${literal}(?![\\w.-]))`, 'g');
  const texts = facts.texts.flatMap(({ path, text }) => {
    if (inherited.includes(path))
      return { path, text: text.replaceAll(changesFolder, '').replaceAll(folderPrefix, './') };
    return isInside(path) || shared.some((one) => path.startsWith(`${one}/`)) ? { path: from(path), text } : [];
  });

  return {
    ...facts,
    prefix: posix.join(facts.prefix, folder),
    tracked: [...ownFiles, ...inherited],
    untracked: facts.untracked.filter(isInside).map(from),
    texts,
    ...(workspace && { workspace }),
    outer: { folder, facts },
  };
}

/** Whether a file of the facts really lies at the top, and not in the app's subfolder. */
export const liesAtTop = ({ outer }: Facts, path: string): boolean =>
  outer !== undefined && outer.facts.tracked.includes(path) && !outer.facts.tracked.includes(`${outer.folder}/${path}`);

/** Prefixes a step's paths with `folder`, so that the step can be listed outside that folder. */
export function stepIn(folder: string, { cache, ...step }: BuildStep): BuildStep {
  const prefixed = (path: string): string => joined(folder, path);
  const moved = cache && { cache: { inputs: cache.inputs.map(prefixed), outputs: cache.outputs.map(prefixed) } };
  const movedDirectories = step.cacheDirectories && { cacheDirectories: step.cacheDirectories.map(prefixed) };
  return { ...step, cwd: prefixed(step.cwd ?? '.'), ...moved, ...movedDirectories };
}

import { normalize } from 'node:path';
import type { ProjectFiles } from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import { invalid } from './config.ts';
import { settingIn } from './env-file.ts';
import { FILE_LIMIT_BYTES, trackedAt, trackedText } from './tree.ts';

/** The usual names of a compose file, in Compose's order of preference. */
const USUAL = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const OVERRIDES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
];

type Chosen = Pick<ProjectFiles, 'files' | 'dockerfile'>;

/** The files that the binding names, or else those that Compose would take, or else the Dockerfile. */
export function chooseFiles(
  tree: string,
  named: Chosen & Partial<Pick<ProjectFiles, 'untracked'>>,
  variables: Readonly<Record<string, string>>,
): Outcome<Chosen> {
  const isFile = (path: string): boolean => trackedAt(tree, path) === 'file';
  const isStored = (path: string): boolean => files.includes(path) && Object.hasOwn(named.untracked ?? {}, path);
  const isNamed = named.files.length > 0 || named.dockerfile !== undefined;
  const files = isNamed ? named.files : usualFiles(tree, variables, isFile);
  const dockerfile = files.length > 0 ? undefined : (named.dockerfile ?? 'Dockerfile');
  const missing = (dockerfile === undefined ? files : [dockerfile]).find((path) => !isFile(path) && !isStored(path));
  if (missing !== undefined) {
    const what = isNamed || files.length > 0 ? `no file ${missing}` : 'neither a compose file nor a Dockerfile';
    return refused(invalid(`The commit has ${what}.`, 'Commit it, or correct files in [compose] of the binding.'));
  }
  const large = files.find((path) => trackedText(tree, path) === 'too-large');
  if (large !== undefined) return refused(invalid(`${large} is larger than ${FILE_LIMIT_BYTES} bytes.`));
  return ok({ files, ...(dockerfile !== undefined && { dockerfile }) });
}

function usualFiles(
  tree: string,
  variables: Readonly<Record<string, string>>,
  isFile: (path: string) => boolean,
): readonly string[] {
  const dotEnv = trackedText(tree, '.env');
  const setting = (name: string): string | undefined =>
    variables[name] || settingIn(typeof dotEnv === 'object' ? (dotEnv?.text ?? '') : '', name);
  const listed = setting('COMPOSE_FILE')?.split(setting('COMPOSE_PATH_SEPARATOR') ?? ':');
  if (listed !== undefined) return listed.map((path) => normalize(path));
  const main = USUAL.find(isFile);
  return main === undefined ? [] : [main, ...OVERRIDES.filter(isFile).slice(0, 1)];
}

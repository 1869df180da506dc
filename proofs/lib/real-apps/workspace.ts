import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import type { RealApp, Workspace } from './app.ts';

const CACHE = join(import.meta.dirname, '../../../node_modules/.cache/real-apps');
const OUTPUT_LIMIT_BYTES = 64 * 2 ** 20;

export function workspaceAt(directory: string): Workspace {
  const write = async (path: string, text: string): Promise<void> => {
    await mkdir(dirname(join(directory, path)), { recursive: true });
    await writeFile(join(directory, path), text);
  };
  return {
    directory,
    write,
    run: (program, ...words) =>
      new Promise((resolve, reject) => {
        const options = { cwd: directory, maxBuffer: OUTPUT_LIMIT_BYTES };
        execFile(program, words, options, (error, out, err) => {
          if (error === null) resolve(out);
          else reject(new Error(`${[program, ...words].join(' ')} failed:\n${out}${err}`, { cause: error }));
        }).stdin?.end();
      }),
    async edit(path, change) {
      const before = await readFile(join(directory, path), 'utf8');
      const after = change(before);
      if (after === before) throw new Error(`the change leaves ${path} as it is`);
      await write(path, after);
    },
  };
}

/**
 * A Git bundle with the app's two versions: the branch `main`, and `upgrade` one commit later. Generators take minutes,
 * so the bundle is kept until the app's `file` changes.
 */
export async function bundleOf(
  name: string,
  app: Pick<RealApp, 'generate' | 'upgrade'>,
  file = join(import.meta.dirname, 'apps', `${name}.ts`),
): Promise<string> {
  const source = await readFile(file);
  const bundle = join(CACHE, `${name}-${createHash('sha256').update(source).digest('hex').slice(0, 16)}.bundle`);
  if (existsSync(bundle)) return bundle;
  const parent = await mkdtemp(join(tmpdir(), 'real-app-'));
  const directory = join(parent, name);
  try {
    await mkdir(directory);
    await app.generate(workspaceAt(directory));
    // Some generators make a repository of their own.
    await rm(join(directory, '.git'), { recursive: true, force: true });
    git(directory, 'init', '--quiet', '--initial-branch=main');
    commit(directory, 'Generate the app');
    git(directory, 'checkout', '--quiet', '-b', 'upgrade');
    await app.upgrade(workspaceAt(directory));
    commit(directory, 'Make the second version');
    await mkdir(CACHE, { recursive: true });
    git(directory, 'bundle', 'create', '--quiet', bundle, 'main', 'upgrade');
    return bundle;
  } finally {
    await rm(parent, { recursive: true, force: true });
  }
}

/** Commits what the app's own `.gitignore` lets through. */
export function commit(directory: string, message: string): void {
  git(directory, 'add', '--all');
  git(directory, 'commit', '--quiet', '--message', message);
}

export const isOnPath = (program: string): boolean =>
  (process.env['PATH'] ?? '').split(delimiter).some((directory) => existsSync(join(directory, program)));

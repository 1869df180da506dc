// Lets Compose parse a project whose files are not committed yet, for `idunn init`.
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findBubblewrap, isBelow } from '@idunn/system';
import { TREE_PATH } from '../names.ts';
import { Compose } from '../program.ts';
import { AS_JSON } from './config.ts';
import { errorIn, missingEnvFilesIn, requiredIn } from './messages.ts';
import { runSandboxed } from './sandboxed.ts';

export interface ProjectTexts {
  readonly name: string;
  /** The compose files. Each path begins at the repository's top. */
  readonly files: readonly string[];
  /** All that Compose may read. */
  readonly texts: readonly { readonly path: string; readonly text: string }[];
}

/**
 * `model` is what `docker compose config` prints, and holds secrets. It is `null` if the machine lacks Compose or the
 * sandbox, if a value or an env file is still missing, and if the project is invalid.
 */
export async function readProjectTexts(
  { name, files, texts }: ProjectTexts,
  machine: { readonly configFile: string; readonly path: string },
): Promise<{ readonly model: string | null; readonly isInvalid: boolean }> {
  const compose = new Compose({ ...machine, socket: () => '' });
  const context = { compose, bubblewrap: () => findBubblewrap(machine.path), hidden: () => [] };
  await using emptyTree = await mkdtempDisposable(join(tmpdir(), 'idunn-compose-'));
  const placed = texts.map(({ path, text }) => [join(TREE_PATH, path), Buffer.from(text)] as const);
  const fileOptions = files.map((file) => `--file=${join(TREE_PATH, file)}`);
  const call = {
    tree: emptyTree.path,
    args: [`--project-name=${name.toLowerCase()}`, ...fileOptions, 'config', ...AS_JSON],
    files: new Map(placed.filter(([path]) => isBelow(path, TREE_PATH))),
  };
  const ended = await runSandboxed(context, call, new AbortController().signal);
  if (!ended.ok) return { model: null, isInvalid: false };
  const { code, stdout, stderr } = ended.value;
  const lacksValues = [requiredIn, missingEnvFilesIn].some((namesIn) => namesIn(errorIn(stderr)).length > 0);
  return code === 0 ? { model: stdout, isInvalid: false } : { model: null, isInvalid: !lacksValues };
}

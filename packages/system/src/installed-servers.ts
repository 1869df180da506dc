import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { compareToolVersions, type ServerProduct } from '@idunn/kernel';

/** The tools' directories of this process's hosts. Like the `PATH`, they are a fact of the whole process. */
const roots = new Set<string>();

export const findServersIn = (tools: string): void => void roots.add(tools);

/** The `bin` directories of the servers of these kinds that Idunn has installed, newest first. */
export const installedServers = (...kinds: readonly ServerProduct[]): readonly string[] =>
  [...roots]
    .flatMap((root) => readableNamesIn(root).map((name) => ({ bin: join(root, name, 'bin'), words: name.split('-') })))
    .filter(({ words }) => kinds.some((kind) => kind === words[0]))
    .toSorted((a, b) => compareToolVersions(b.words[1] ?? '', a.words[1] ?? ''))
    .map(({ bin }) => bin);

function readableNamesIn(root: string): readonly string[] {
  try {
    return readdirSync(root);
  } catch {
    return [];
  }
}

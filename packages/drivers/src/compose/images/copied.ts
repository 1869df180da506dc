// Finds the uploaded files that a build may copy into its image, such as `.env` with `COPY . .`.
import { join } from 'node:path';
import { digestBytes } from '@idunn/kernel';
import { ignoringOf } from '../../build/dockerfile/context.ts';
import { mayRead } from '../../build/dockerfile/facts.ts';
import type { LoadedProject } from '../ports.ts';
import { below } from '../run/storage.ts';
import type { BuildSection } from './builds.ts';
import { contextsOf, readFacts } from './stage.ts';

/** Maps the path of each to a digest of its content. */
export async function copiedUploads(
  tree: string,
  section: BuildSection,
  uploads: LoadedProject['uploads'],
): Promise<Record<string, string>> {
  const copied: Record<string, string> = {};
  for (const { context, dockerfile, facts } of contextsOf(section, await readFacts(tree, section))) {
    // Without a Dockerfile, pass a path that cannot exist.
    const rules = await ignoringOf(tree, dockerfile ?? join('.git', 'none'), context);
    for (const [inTree, content] of uploads) {
      const path = below(context, inTree);
      if (path && mayRead(facts, path) && !(rules.ok && rules.value.ignores(path)))
        copied[inTree] = digestBytes(content);
    }
  }
  return copied;
}

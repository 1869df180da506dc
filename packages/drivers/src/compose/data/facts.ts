import type { StateContract } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import type { BackupFacts } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import { readImageList } from '../images/list.ts';
import type { FinishedCopy } from './project-copy.ts';

/** The most unprotected paths that a manifest names, whose size is limited. */
const PATHS_LIMIT = 100;

/** What a manifest says of a project's copy. `release` is the one that ran on the data. */
export async function factsOfCopy(
  context: ComposeContext,
  { state, release }: { readonly state: StateContract; readonly release?: Digest | undefined },
  { notes, wasLive, frozenMs }: Pick<FinishedCopy, 'notes' | 'wasLive' | 'frozenMs'>,
): Promise<Required<Pick<BackupFacts, 'project' | 'flaws'>>> {
  const sealed = (release && (await readImageList(context, release))) ?? {};
  const images = Object.fromEntries(Object.entries(sealed).map(([name, { id, pulledAs }]) => [name, { id, pulledAs }]));
  const unprotected = state.project?.unprotected.slice(0, PATHS_LIMIT) ?? [];
  return { flaws: [...notes], project: { images, unprotected, frozenMs: wasLive ? frozenMs : null } };
}

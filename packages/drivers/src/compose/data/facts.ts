import type { StateContract } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import type { BackupFacts } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import { readImageList } from '../images/list.ts';
import type { FinishedCopy } from './project-copy.ts';

/** Limits how many unprotected paths a manifest lists, because a manifest's size is limited. */
const PATHS_LIMIT = 100;

/** The manifest's facts about a copy of a project's data. `release` is the release that ran on that data. */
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

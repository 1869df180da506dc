import type { StateContract } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import type { BackupFacts } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import { readImageList } from '../images/list.ts';
import { dataDirectory } from '../names.ts';
import { placesLackingIn } from '../outside/record.ts';
import type { FinishedCopy } from './project-copy.ts';
import { snapshotRoot } from './snapshot-place.ts';

/** Limits how many unprotected paths a manifest lists, because a manifest's size is limited. */
const PATHS_LIMIT = 100;

interface CopiedData {
  readonly state: StateContract;
  /** The release that ran on the data. */
  readonly release?: Digest | undefined;
  /** Where the copy lies, if it is not the snapshot. */
  readonly root?: string;
}

/** The manifest's facts about a copy of a project's data. */
export async function factsOfCopy(
  context: ComposeContext,
  { state, release, root = snapshotRoot(state) }: CopiedData,
  { notes, wasLive, frozenMs }: Pick<FinishedCopy, 'notes' | 'wasLive' | 'frozenMs'>,
): Promise<Required<Pick<BackupFacts, 'project' | 'flaws'>>> {
  const sealed = (release && (await readImageList(context, release))) ?? {};
  const images = Object.fromEntries(Object.entries(sealed).map(([name, { id, pulledAs }]) => [name, { id, pulledAs }]));
  const unprotected = (await placesLackingIn(dataDirectory({ root }), state)).slice(0, PATHS_LIMIT);
  return { flaws: [...notes], project: { images, unprotected, frozenMs: wasLive ? frozenMs : null } };
}

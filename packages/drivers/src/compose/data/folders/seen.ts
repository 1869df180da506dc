// Stores what copies have seen of a project's folders, and gives each copy its orders for links.
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { parseJsonOrNull, replaceFile, Turns } from '@idunn/kernel';
import type { LargeFolder } from '@idunn/release';
import { PROJECT_AREAS, PROJECT_NAMES } from '@idunn/stores';
import { type RawPath, rawPath } from '@idunn/stores/exact';
import { makeDirectory, namesIn, readIfThere } from '@idunn/system/files';
import type { ComposeContext } from '../../context.ts';
import { projectDirectory } from '../../names.ts';
import { LINKS_PREFIX } from '../../trial/drop-layers.ts';
import { snapshotPaths } from '../snapshot-place.ts';
import { describeFolders, nameOf, rulesOf, type SeenFolders, seenSchema, withEdited } from './choose.ts';
import type { FoundFolders, LinkingOrders } from './survey.ts';

type Linked = Pick<StateContract, 'root' | 'folderLinks'>;

const turns = new Turns();

const fileOf = (context: ComposeContext, target: string): string =>
  join(projectDirectory(context, target), 'folders.json');

export async function readSeen(context: ComposeContext, target: string): Promise<SeenFolders> {
  const text = await readIfThere(fileOf(context, target));
  return seenSchema.safeParse(parseJsonOrNull(text ?? '{}')).data ?? seenSchema.parse({});
}

export const largeFoldersOf = async (context: ComposeContext, target: string, state: Linked): Promise<LargeFolder[]> =>
  describeFolders(state.folderLinks, await readSeen(context, target));

/** The links of one copy of a project's data. It remembers what its steps find, even if a full disk loses the file. */
export class FolderLinks {
  readonly #context: ComposeContext;
  readonly #target: string;
  readonly #state: Linked;
  #large: readonly RawPath[] = [];
  #hardLinked: readonly RawPath[] | undefined;

  constructor(context: ComposeContext, target: string, state: Linked) {
    this.#context = context;
    this.#target = target;
    this.#state = state;
  }

  /** Returns `undefined` unless Idunn runs as root. Nobody else may link others' files, or mount an overlay. */
  async orders(): Promise<LinkingOrders | undefined> {
    if (process.getuid?.() !== 0) return undefined;
    const [settings, stored] = [this.#state.folderLinks, await readSeen(this.#context, this.#target)];
    const seen = { ...stored, large: [...new Set([...stored.large, ...this.#large])] };
    const rules = rulesOf(settings, seen);
    const isOpen = (folder: RawPath): boolean => !seen.large.includes(folder) && !rules.copied.includes(folder);
    const candidates = settings?.large === false ? [] : (await this.#folders()).filter(isOpen);
    const hardLinked = this.#hardLinked ?? seen.hardLinked;
    return { rules, candidates, hardLinked, otherCopies: await this.#copies() };
  }

  /** Records what a copy or a rehearsal has found. Only the snapshot's hard links matter to others. */
  note({ large = [], edited = [], hardLinked, ...rest }: Partial<FoundFolders>, isOfSnapshot = false): Promise<void> {
    const [context, target] = [this.#context, this.#target];
    const measured = { ...rest, ...(isOfSnapshot && hardLinked && { hardLinked }) };
    this.#large = [...this.#large, ...large];
    this.#hardLinked = hardLinked ?? this.#hardLinked;
    return turns.take(fileOf(context, target), async () => {
      const before = await readSeen(context, target);
      const grown = { ...before, ...measured, large: [...new Set([...before.large, ...large])] };
      const seen = withEdited(this.#state.folderLinks, grown, edited);
      if (isDeepStrictEqual(seen, before)) return;
      const [first, ...more] = seen.edited.filter((path) => !before.edited.includes(path));
      if (first !== undefined) {
        const files = `${nameOf(first)}${more.length > 0 ? ` and ${more.length} more` : ''}`;
        context.warn(`${target} changes ${files} in place, so Idunn copies that from now on`, target);
      }
      await makeDirectory(projectDirectory(context, target));
      await replaceFile(fileOf(context, target), `${JSON.stringify(seen, null, 2)}\n`);
    });
  }

  /** Where the snapshot and the rehearsals keep their linked files. */
  async #copies(): Promise<readonly string[]> {
    const { root } = this.#state;
    const ofTrials = (await namesIn(root)).filter((name) => name.startsWith(LINKS_PREFIX));
    return [snapshotPaths(this.#state).to, ...ofTrials.map((name) => join(root, name))];
  }

  /** The volumes and the outermost mounted paths. */
  async #folders(): Promise<readonly RawPath[]> {
    const inArea = async (area: string) =>
      (await namesIn(join(this.#state.root, area))).map((name) => join(area, name));
    const paths = (await Promise.all(PROJECT_AREAS.map((area) => inArea(area).catch(() => [])))).flat();
    return paths
      .filter((path) => PROJECT_NAMES.isTop(path))
      .map((path) => rawPath(path.slice(PROJECT_STORE.path.length)));
  }
}

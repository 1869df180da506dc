import { readdirSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { Turns } from '@idunn/kernel';
import { pinSync, removeTree } from '@idunn/kernel/ownership';
import { isThere, OWN_FILES, pinDirectory } from '@idunn/kernel/state-files';
import { giveTo, shiftOwners } from '@idunn/system';
import type { RunsAs } from '@idunn/system/user/setpriv';
import { makeStoreDirectory, type Owner } from '../sqlite-lease/store-file.ts';
import { syncRemaining } from './sync-remaining.ts';

const DRAFT = `${OWN_FILES}new-store`;
const turns = new Turns();

function isEmpty(top: string, path: string): boolean {
  using store = pinDirectory(top, path);
  return store !== null && readdirSync(store.path).length === 0;
}

/**
 * Makes a store that does not exist yet from the files that its mount would hide. `fill` writes below the directory
 * that it is given, and returns the store's directory there, or `null` for none. A store appears whole or not at all.
 */
export function seedStore(
  { root, copy }: { readonly root: string; readonly copy?: string | null | undefined },
  path: string,
  owner: Owner & Pick<RunsAs, 'range'>,
  fill: (draft: string) => Promise<string | null>,
): Promise<void> {
  const top = copy ?? root;
  return turns.take(top, async () => {
    // A rehearsal's copy may have an empty directory in the place of a new store.
    if (isThere(join(root, path)) || (isThere(join(top, path)) && !isEmpty(top, path))) return;
    await removeTree(join(top, DRAFT));
    await mkdir(join(top, DRAFT), { mode: 0o700 });
    try {
      // The program's user owns the root, and could put a link in the temporary copy's place.
      using draft = pinDirectory(top, DRAFT);
      if (draft === null || draft.status.uid !== process.geteuid?.()) throw new Error(`${DRAFT} is not Idunn’s own`);
      const filled = await fill(draft.path);
      if (filled === null) return;
      using store = pinSync(filled);
      // These owners are the image's, even if one has the id of the service's user, such as 999.
      if (owner.range && store) await shiftOwners(store, { ...owner, range: { ...owner.range, user: null } });
      else if (process.geteuid?.() === 0) await giveTo(filled, owner);
      if (top === root) await syncRemaining(['-f'], [top]);
      using above = makeStoreDirectory(top, dirname(path), owner);
      if (above !== null) await rename(filled, join(above.path, basename(path)));
    } finally {
      await removeTree(join(top, DRAFT));
    }
  });
}

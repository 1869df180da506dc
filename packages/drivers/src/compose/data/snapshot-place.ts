// Each project keeps one plain copy of its data, from which its snapshots and backups are packed. The copy lies in the
// state root, so that it can share blocks with the data. It is kept between backups, so that the next one writes only
// what has changed.
import { join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { snapshotIn } from '@idunn/stores';
import { INDEX_FILE } from '@idunn/stores/exact';
import { dataDirectory } from '../names.ts';
import type { MirrorPaths } from './orders.ts';

type Rooted = Pick<StateContract, 'root'>;

/** The directory of a project's snapshot. It has the layout of a state root. */
export const snapshotRoot = ({ root }: Rooted): string => snapshotIn(root);

export const snapshotPaths = (state: Rooted): MirrorPaths => ({
  from: dataDirectory(state),
  to: dataDirectory({ root: snapshotRoot(state) }),
  index: join(snapshotRoot(state), INDEX_FILE),
  mayBeLinked: true,
});

/** Where a copy notes the ranges that it writes into the snapshot, so that a sender reads only those. */
export const writtenRangesIn = (state: Rooted): string => join(snapshotRoot(state), 'written');

export const HELD_PREFIX = `${OWN_FILES}held-`;

/** Where a backup's files lie until it is packed, if the next backup needs the snapshot before that. */
export const heldRoot = ({ root }: Rooted, id: string): string => join(root, HELD_PREFIX + id);

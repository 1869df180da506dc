import { join } from 'node:path';
import type { CopiesOptions } from '../copies/options.ts';
import type { StorePlace } from '../copies/store-copier.ts';
import type { WalReaderLink } from './wal-reader/link.ts';
import type { HeldStore } from './wal-reader/protocol.ts';

export const DAY_MS = 86_400_000;
export const KEEP_MS = 7 * DAY_MS;

/** The dependencies shared by all parts of the database copier. */
export interface Deps extends Omit<CopiesOptions, 'files' | 'storesOf'> {
  readonly walReader: WalReaderLink;
  readonly changed: (service: string) => void;
  /** Called after a full copy of a database was stored. The database may be a different file than before. */
  readonly renewed: (service: string) => void;
}

export const heldStoreOf = ({ directory }: Deps, { service, id, root, path }: StorePlace): HeldStore => ({
  root,
  path,
  directory: join(directory, 'services', service, 'databases', id),
});

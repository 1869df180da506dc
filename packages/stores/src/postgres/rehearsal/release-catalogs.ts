import type { Digest } from '@idunn/kernel';
import { CATALOG_LIMIT, type Catalog, catalogSchema } from '../../server/catalog.ts';
import type { Session } from '../port.ts';
import { createTables } from '../provision.ts';

const REMEMBER = `INSERT INTO idunn.catalog VALUES ($1, $2, $3, clock_timestamp())
  ON CONFLICT (state_id, release) DO UPDATE SET used_at = excluded.used_at RETURNING catalog`;
const PRUNE = `DELETE FROM idunn.catalog WHERE state_id = $1 AND release NOT IN
  (SELECT release FROM idunn.catalog WHERE state_id = $1 ORDER BY used_at DESC LIMIT $2)`;

export interface ReleaseCatalog {
  readonly stateId: string;
  readonly release: Digest;
  readonly catalog: Catalog;
  /** The database does not exist yet, so any stored catalog describes an earlier one. */
  readonly isFirst: boolean;
}

/** Stores the catalog of a release's first passed rehearsal, and returns that first one. */
export async function rememberCatalog(
  session: Session,
  { stateId, release, catalog, isFirst }: ReleaseCatalog,
): Promise<Catalog> {
  if (isFirst) {
    await createTables(session);
    await session.query(PRUNE, [stateId, 0]);
  }
  const [row] = await session.query<{ catalog: unknown }>(REMEMBER, [stateId, release, JSON.stringify(catalog)]);
  await session.query(PRUNE, [stateId, CATALOG_LIMIT]);
  return catalogSchema.parse(row?.catalog);
}

import type { UndoOutlook } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { pause, type Refusal, refusal, type Timers } from '@idunn/kernel';
import { noRoom } from '../../server/room.ts';
import { identifier } from '../connection.ts';
import { databaseOf } from '../names.ts';
import type { Session } from '../port.ts';
import { foreignRolesIn, lostBySwap, lostSettings } from '../side-databases.ts';
import { whyRowsHidden } from '../snapshot.ts';
import { freeBytesOfServer } from './free-space.ts';

const MIB = 1024 * 1024;
/** A second database needs room for WAL too. By default the server keeps about this much. */
const WAL_BYTES = 1024 * MIB;
const SPARE_BYTES = 64 * MIB;
/** A clone that fills a disk can stop the server. So a disk that Idunn cannot see gets only a small one. */
const UNSEEN_LIMIT_BYTES = 512 * MIB;
/** A health check's session ends within this time. A pool's does not. */
const BRIEF_SESSION_MS = 1_000;

/** Finds any object that is not built in. Before its first migration, a database has nothing that a dump would lose. */
const OWN_OBJECTS = 'SELECT FROM pg_depend WHERE objid >= 16384 LIMIT 1';

interface DatabaseOutlook extends UndoOutlook {
  readonly bytes: number;
  readonly mayClone: boolean;
}

const mib = (bytes: number): string => `${Math.ceil(bytes / MIB)} MiB`;

/**
 * Checks what any undo needs. Both a clone and a loaded dump are a second database that is renamed into place.
 * `session` must be connected to the state's database.
 */
export async function surveyUndo(session: Session, state: StateContract, timers: Timers): Promise<DatabaseOutlook> {
  const database = databaseOf(state);
  await session.query('SET ROLE NONE; SET search_path = pg_catalog');
  const [size] = await session.query<{ bytes: number }>('SELECT pg_database_size($1)::float8 AS bytes', [database]);
  const bytes = size?.bytes ?? 0;
  const isEmpty = (await session.query(OWN_OBJECTS)).length === 0;

  const neededBytes = bytes + Math.min(bytes, WAL_BYTES) + SPARE_BYTES;
  const freeBytes = await freeBytesOfServer(session);
  const hiddenRows = await whyRowsHidden(session);
  const obstacles = [
    ...(hiddenRows === null ? [] : [hiddenRows]),
    ...(freeBytes !== null && freeBytes < neededBytes
      ? [noRoom(`A second copy of ${database} needs ${mib(neededBytes)}, and the server has ${mib(freeBytes)} free.`)]
      : []),
    ...(await lastingSessions(session, database, timers)),
  ];

  const isUnchecked = freeBytes === null && bytes > SPARE_BYTES;
  const losses = [...(await lostBySwap(session, database)), ...(await lostSettings(session, database))];
  return {
    obstacles,
    losses,
    ...(isUnchecked && { unchecked: `${mib(neededBytes)} free on the server, for a second copy of ${database}` }),
    bytes,
    mayClone: !isEmpty && obstacles.length === 0 && (freeBytes !== null || bytes <= UNSEEN_LIMIT_BYTES),
  };
}

async function lastingSessions(session: Session, database: string, timers: Timers): Promise<readonly Refusal[]> {
  const earlierRoles = await foreignRolesIn(session, database);
  if (earlierRoles.length === 0) return [];
  await pause(timers, BRIEF_SESSION_MS);
  const roles = (await foreignRolesIn(session, database)).filter((role) => earlierRoles.includes(role));
  if (roles.length === 0) return [];
  const [admin] = await session.query<{ name: string }>('SELECT session_user AS name');
  const reason = `${database} has sessions that Idunn may not end, of: ${roles.join(', ')}.`;
  const grant = `GRANT pg_signal_backend TO ${identifier(admin?.name ?? '')}`;
  const remedy = `Close them for this deployment. Unless they are a superuser's, let Idunn end them: ${grant}.`;
  return [refusal('postgres-busy', reason, { remedy })];
}

import { ok } from '@idunn/kernel';
import { type AppControl, NOTHING_RUNS } from '../data/app-control.ts';
import type { AppData } from '../data/app-data.ts';
import { directoryData } from '../data/directory.ts';
import { postgresData } from '../data/postgres.ts';
import { type PostgresInstallation, type PostgresPrograms, programsAmong } from '../data/postgres-programs.ts';
import { type ServerDatabase, serverData } from '../data/server-data.ts';
import { severalStores } from '../data/several-stores.ts';
import { sqliteData } from '../data/sqlite.ts';
import type { ReleaseOperations } from '../operations/port.ts';
import { type DataPlace, type MysqlPlace, type PlacedStore, storesOfPlace } from './schema.ts';

/** How long a slot may take to stop before its data is loaded, or to start afterwards. */
export const STANDSTILL_MS = 10 * 60_000;

interface DataDrivers {
  readonly installations: () => Promise<readonly PostgresInstallation[]>;
  readonly mysqlDatabases: (place: MysqlPlace) => Promise<ServerDatabase>;
}

interface CommonToStores extends Pick<DataDrivers, 'mysqlDatabases'> {
  readonly description: string;
  readonly standing: AppControl;
  readonly programs: PostgresPrograms;
}

/** The data of one slot, as its place describes it. `operations` puts the slot to sleep if the place requires that. */
export async function dataAt(
  place: DataPlace,
  operations: ReleaseOperations | null,
  { installations, mysqlDatabases }: DataDrivers,
): Promise<AppData> {
  const [{ description }, standing] = [place, controlOf(place, operations)];
  const stores = [...storesOfPlace(place)];
  const programs = programsAmong(stores.some(([, { kind }]) => kind === 'postgres') ? await installations() : []);
  const common = { description, standing, programs, mysqlDatabases };
  if (stores.length === 1) return storeAt(place, common);
  const named = stores.map(([name, store]) => ({
    name,
    data: storeAt(store, common),
    isDatabase: store.kind !== 'directory',
  }));
  return severalStores(description, standing, named);
}

function storeAt(place: PlacedStore, { description, standing, programs, mysqlDatabases }: CommonToStores): AppData {
  switch (place.kind) {
    case 'sqlite':
      return sqliteData({
        description,
        standing,
        locate: () => place.path,
        neutralise: place.neutralise,
        ...(place.watermark === undefined ? {} : { watermark: watermarkOptions(place.watermark) }),
      });
    case 'directory':
      return directoryData({ description, standing, locate: () => place.path });
    case 'postgres': {
      const { host, port, user, database, password_file: passwordFile } = place;
      const connection = { host, port, user, database, ...(passwordFile === undefined ? {} : { passwordFile }) };
      return postgresData({
        description,
        standing,
        programs,
        locate: () => connection,
        neutralise: place.neutralise,
        ...(place.watermark === undefined ? {} : { watermark: watermarkOptions(place.watermark) }),
      });
    }
    case 'mysql':
      return serverData({
        description,
        standing,
        database: place.database,
        open: () => mysqlDatabases(place),
        neutralise: place.neutralise,
        ...(place.watermark === undefined ? {} : { watermark: watermarkOptions(place.watermark) }),
      });
  }
}

type Marks = NonNullable<Extract<DataPlace, { kind: 'sqlite' }>['watermark']>;

const watermarkOptions = ({ mark, count }: Marks) => ({ count, ...(mark === undefined ? {} : { mark }) });

/** Chooses how to stop the app for a load: only the named target if the driver can, and otherwise the whole slot. */
function controlOf({ standstill, target }: DataPlace, operations: ReleaseOperations | null): AppControl {
  if (standstill !== 'sleep' || operations === null) return NOTHING_RUNS;
  return (target === undefined ? null : operations.controlOf?.(target, STANDSTILL_MS)) ?? sleepControl(operations);
}

const sleepControl = (operations: ReleaseOperations): AppControl => ({
  async stop(clearance, { namespace }) {
    const slept = await operations.sleep(clearance, { namespace, deadlineMs: STANDSTILL_MS });
    return slept.ok ? ok(null) : slept;
  },
  start: (clearance, { namespace }) => operations.wake(clearance, { namespace, deadlineMs: STANDSTILL_MS }),
});

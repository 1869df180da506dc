import type { MysqlPlace, ServerDatabase } from '@idunn/ladder';

/** Loads the driver only for a places file that names such a database. */
export const mysqlDatabases = async (place: MysqlPlace): Promise<ServerDatabase> =>
  (await import('@idunn/drivers/ladder-idunn')).mysqlDatabaseAt(place);

import { tomlOrEmpty, valueAt } from '@idunn/init';
import { withDefaults } from '@idunn/kernel/defaults';

/** Describes the backup schedules. It reads them from the bindings' texts, because a person may have edited them. */
export function backupLines(texts: readonly string[]): string[] {
  const services = texts
    .map((text) => withDefaults(tomlOrEmpty(text)).value)
    // Skip the servers, because their data is in the backups of their app.
    .filter((file) => valueAt(file, ['state', 'root']) && !valueAt(file, ['source', 'server']));
  const groups = Map.groupBy(services, ({ state }) => scheduleOf(Object(state)));
  return [...groups].flatMap(([schedule, same]) =>
    (groups.size === 1 ? ['it'] : same.map(({ target }) => String(target))).map(
      (who) => `  what ${who} keeps ${schedule}`,
    ),
  );
}

function scheduleOf(state: Readonly<Record<string, string | number>>): string {
  const { backup_schedule: cron, backup_time_zone: zone = 'UTC', backup_keep: keep } = state;
  if (!cron) return 'has no backup schedule';
  const when = cron === '0 3 * * *' ? 'every day at 03:00' : `on the schedule "${cron}" in`;
  return `is backed up ${when} ${zone}${typeof keep === 'number' ? `, keeping the last ${keep}` : ''}`;
}

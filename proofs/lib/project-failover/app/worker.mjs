// Makes a thumbnail of each upload, and then marks its row.
import { setTimeout as pause } from 'node:timers/promises';
import { database, idsIn, redis, store } from './stores.mjs';

process.on('SIGTERM', () => process.exit(0));
for (;;) {
  const [id] = idsIn(await redis('RPOP tasks'));
  if (id === undefined) await pause(500);
  else {
    await store(`${id}.small`);
    await database.query('UPDATE uploads SET has_thumbnail = true WHERE id = $1', [id]);
  }
}

import { setTimeout as pause } from 'node:timers/promises';
import { pool } from './database.mjs';

process.on('SIGTERM', () => process.exit(0));
for (;;) {
  await pool.query('UPDATE orders SET shipped = true WHERE NOT shipped').catch((error) => console.error(error.message));
  await pause(500);
}

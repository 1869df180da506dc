import { MAX_STORE_BYTES } from '../../limits.ts';
import { openDatabase } from '../schema.ts';

// Dies between two migrations. The small cache makes the first one reach the disk.
openDatabase(process.argv[2] ?? '', { mayCreate: false, maxBytes: MAX_STORE_BYTES }, [
  (database) => database.exec('PRAGMA cache_size = 1; UPDATE history SET entry = upper(entry); DROP TABLE record'),
  () => process.kill(process.pid, 'SIGKILL'),
]);

// The job. It writes only if there are new uploads, so that a quiet project stays quiet.
import { database } from './stores.mjs';

await database.query(`INSERT INTO reports SELECT count(*) FROM uploads
  HAVING count(*) NOT IN (SELECT uploads FROM reports)`);
await database.end();

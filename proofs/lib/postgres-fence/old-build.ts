// A build that ignores its retirement: its writers reconnect for ever. It tells its parent when each has committed,
// and exits once each has made two more attempts after the message `fenced`.
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { Client } from 'pg';

export interface BuildOrders {
  readonly url: string;
  readonly activation: string;
  readonly writers: number;
  /** One more login stalls after its checks, before the server shows its role. */
  readonly delaysLogin: boolean;
}

const [{ url, activation, writers, delaysLogin }] = (await once(process, 'message')) as [BuildOrders];
const INSERT = `INSERT INTO writes SELECT '${activation}'`;
let isFenced = false;
const fenced = once(process, 'message').finally(() => {
  isFenced = true;
});
process.on('disconnect', () => process.exit(1));

async function connected(work: (client: Client) => Promise<unknown>, options?: string): Promise<void> {
  // PgBouncer keeps the clients of a locked role waiting.
  const client = new Client({
    connectionString: url,
    options,
    connectionTimeoutMillis: 10_000,
    query_timeout: 10_000,
  });
  client.on('error', () => {});
  try {
    await client.connect();
    await work(client);
  } catch {
    await pause(randomInt(20, 100));
  } finally {
    client.connection.stream.destroy();
  }
}

async function write(committed: () => void): Promise<void> {
  let attemptsLeft = 2;
  const goesOn = (): boolean => !isFenced || attemptsLeft-- > 0;
  while (goesOn()) {
    await connected(async (client) => {
      do {
        await client.query(`BEGIN; ${INSERT}`);
        await pause(randomInt(20));
        await client.query('COMMIT');
        committed();
      } while (goesOn());
    });
  }
}

const running: Promise<void>[] = [];
await Promise.all(Array.from({ length: writers }, () => new Promise<void>((resolve) => running.push(write(resolve)))));
// A slow statement: the parent holds this lock until after the grant.
running.push(connected((client) => client.query(`${INSERT} FROM pg_advisory_xact_lock(1)`)));
if (delaysLogin) running.push(connected((client) => fenced.then(() => client.query(INSERT)), '-c post_auth_delay=2'));
process.send?.('writing');
await Promise.all(running);
process.exit(0);

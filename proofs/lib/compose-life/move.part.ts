// A project moves in from plain Compose while clients write, and out again from a backup.
import { randomUUID } from 'node:crypto';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { addProject, composeFleet, type Files } from '../../../tests/e2e/lib/compose-project.ts';
import { moveOut, runPlain } from '../../../tests/e2e/lib/plain-compose.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { claim } from '../proof.ts';
import type { Part } from './part.ts';

const ADDRESS = 'http://127.0.0.1:8471';
const WRITE_EVERY_MS = 40;
const APP_USER = 4_321;

const SERVER = `import { readdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { Pool } from 'pg';
const pool = new Pool().on('error', () => {});
await pool.query('CREATE TABLE IF NOT EXISTS entries (id text)');
async function answer({ method, url }) {
  if (method === 'POST') {
    await pool.query('INSERT INTO entries VALUES ($1)', [url.slice(1)]);
    for (const folder of ['/uploads', '/thumbnails']) await writeFile(folder + url, url);
  }
  if (url !== '/stores') return [];
  const { rows } = await pool.query('SELECT id FROM entries');
  return [rows.map(({ id }) => id), await readdir('/uploads'), await readdir('/thumbnails')];
}
const server = createServer((request, response) =>
  answer(request).then((value) => response.end(JSON.stringify(value)), () => response.writeHead(500).end()),
).listen(3000);
process.on('SIGTERM', () => server.close(() => process.exit(0)));
`;

/** The database has only its image's `VOLUME`. The uploads lie in a tracked folder. */
const FILES: Files = {
  'compose.yaml': `services:
  web:
    build: ./web
    restart: always
    ports: ["127.0.0.1:8471:3000"]
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: "\${DB_PASSWORD:?}" }
    volumes: ["./uploads:/uploads", "thumbnails:/thumbnails"]
    depends_on: { db: { condition: service_healthy } }
  db:
    image: postgres:14
    restart: unless-stopped
    environment: { POSTGRES_PASSWORD: "\${DB_PASSWORD:?}" }
    healthcheck: { test: "pg_isready -h 127.0.0.1", interval: 1s, retries: 120 }
volumes: { thumbnails: {} }
`,
  'web/Dockerfile': `FROM node:26\nCOPY server.mjs /\nUSER ${APP_USER}\nCMD ["node", "/server.mjs"]\n`,
  'web/server.mjs': SERVER,
  'uploads/.gitkeep': '',
  '.gitignore': '.env\n',
};

/** Clients that write until they are disposed of. */
function startWriters(count: number) {
  const tally = { acknowledged: [] as string[], failedAtMs: [] as number[], longestWaitMs: 0 };
  const stop = new AbortController();
  const writers = Array.from({ length: count }, async () => {
    while (!stop.signal.aborted) {
      const [id, beganMs] = [randomUUID(), performance.now()];
      const request = { method: 'POST', headers: { connection: 'close' } };
      const response = await fetch(`${ADDRESS}/${id}`, request).catch(() => null);
      await response?.body?.cancel();
      if (response?.ok) tally.acknowledged.push(id);
      else tally.failedAtMs.push(performance.now());
      tally.longestWaitMs = Math.max(tally.longestWaitMs, performance.now() - beganMs);
      await pause(WRITE_EVERY_MS);
    }
  });
  async function awaitMore(writes: number): Promise<void> {
    const goal = tally.acknowledged.length + writes;
    await until(
      () => tally.acknowledged.length,
      (done) => done >= goal,
    );
  }
  async function end(): Promise<void> {
    stop.abort();
    await Promise.all(writers);
  }
  return { tally, awaitMore, [Symbol.asyncDispose]: end };
}

/** The writes that any of the three stores lacks. */
async function lostOf(acknowledged: readonly string[]): Promise<number> {
  const stores = ((await (await fetch(`${ADDRESS}/stores`)).json()) as string[][]).map((ids) => new Set(ids));
  return acknowledged.filter((id) => stores.filter((store) => store.has(id)).length < 3).length;
}

export const part: Part = {
  images: ['node', 'postgres:14'],
  async run(scope, { quick, note }) {
    const [fleet, password, writes] = [await composeFleet(scope), randomUUID(), quick ? 20 : 1_000];
    await fleet.daemon();
    const project = await addProject(fleet, 'album', FILES);
    await using old = await runPlain(project, 'x7k2m9', { '.env': `DB_PASSWORD=${password}\n` });
    await old.compose('exec', '--user', '0', 'web', 'chown', String(APP_USER), '/uploads', '/thumbnails');
    await using writers = startWriters(quick ? 2 : 8);
    const { tally } = writers;
    await writers.awaitMore(writes);

    const [writesBefore, failuresBefore] = [tally.acknowledged.length, tally.failedAtMs.length];
    note(await project.must('up', 'album', '--yes', '--allow-root', '--take-over', 'x7k2m9'));
    const oldUploads = (await readdir(join(old.directory, 'uploads'))).length;
    await writers.awaitMore(writes);
    const [lostIn, waitMs] = [await lostOf([...tally.acknowledged]), Math.round(tally.longestWaitMs)];
    const failedAtMs = tally.failedAtMs.slice(failuresBefore);
    const refusedMs = Math.round((failedAtMs.at(-1) ?? 0) - (failedAtMs[0] ?? 0));

    await using out = await moveOut(project);
    await writers.awaitMore(writes);
    const lost = Math.max(lostIn, await lostOf([...tally.acknowledged]));
    const first = await stat(join(out.directory, '../files/uploads', tally.acknowledged[0] ?? ''));
    const oldUploadsNow = (await readdir(join(old.directory, 'uploads'))).length;
    return {
      figures: { lost, moveWrites: tally.acknowledged.length, moveWaitMs: waitMs, moveRefusedMs: refusedMs },
      claims: [
        claim('no acknowledged write is lost on the way in or out', lost === 0),
        claim('the old project took writes during the copy and the trial', oldUploads > writesBefore + 10),
        claim('visitors were held for most of the switch', refusedMs < waitMs),
        claim('no boot starts the old containers', (await old.states()).join() === 'db exited no,web exited no'),
        claim('the old data stays as it was', oldUploadsNow === oldUploads),
        claim('files keep their owner', first.uid === APP_USER),
        claim('the backup holds no secret', !gunzipSync(await readFile(out.backup)).includes(password)),
      ],
    };
  },
};

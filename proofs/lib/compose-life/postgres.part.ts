// PostgreSQL 15 becomes 17 while a client writes.
import { setTimeout as pause } from 'node:timers/promises';
import { clusterOf, databaseService, INIT_SQL, sql } from '../../../tests/e2e/lib/compose-postgres.ts';
import { addProject, composeFleet } from '../../../tests/e2e/lib/compose-project.ts';
import { claim } from '../proof.ts';
import type { Part } from './part.ts';

const WRITE_EVERY_MS = 50;

const SERVER = `const { Pool } = require('pg');
const pool = new Pool({ host: 'db', user: 'clerk', password: 'password-of-the-clerk', database: 'shop' });
pool.on('error', console.error);
process.on('SIGTERM', () => process.exit());
require('node:http').createServer(({ method, url }, response) => {
  const query = method === 'POST' ? ['INSERT INTO entries VALUES ($1)', [url.slice(1)]] : ['TABLE entries LIMIT 1'];
  pool.query(...query).then(() => response.end(), () => response.writeHead(500).end());
}).listen(3000);
`;

const composeFile = (tag: string): string => `services:
  web:
    image: node
    command: node /server.cjs
    volumes: ["./server.cjs:/server.cjs:ro"]
    ports: ["127.0.0.1:8080:3000"]
    depends_on: { db: { condition: service_healthy } }
${databaseService(tag)}`;

async function writeUntil(url: string, signal: AbortSignal) {
  const writes = { acknowledged: [] as string[], failed: 0, longestMs: 0 };
  for (let id = 1; !signal.aborted; id++) {
    const beganMs = performance.now();
    const response = await fetch(`${url}/${id}`, { method: 'POST' }).catch(() => null);
    writes.longestMs = Math.max(writes.longestMs, Math.round(performance.now() - beganMs));
    if (response?.ok) writes.acknowledged.push(String(id));
    else writes.failed++;
    await pause(WRITE_EVERY_MS);
  }
  return writes;
}

export const part: Part = {
  images: ['node', 'postgres:15', 'postgres:17'],
  async run(scope, run) {
    const fleet = await composeFleet(scope);
    await fleet.daemon();
    const files = { 'compose.yaml': composeFile('15'), 'server.cjs': SERVER, 'init.sql': INIT_SQL };
    const project = await addProject(fleet, 'shop', files);
    await project.firstUp();
    const before = await clusterOf(project);
    await project.commit({ 'compose.yaml': composeFile('17') });
    const unasked = await project.idunn('up', 'shop');

    const done = new AbortController();
    const writing = writeUntil(await project.url(), done.signal);
    run.note(await project.must('up', 'shop', '--upgrade-database').finally(() => done.abort()));
    const { acknowledged, failed, longestMs } = await writing;

    const rollback = await project.idunn('rollback', 'shop');
    const after = await clusterOf(project);
    const stored = new Set((await sql(project, 'TABLE entries')).split('\n'));
    const lost = acknowledged.filter((id) => !stored.has(id)).length;
    const analyzed = await sql(project, `SELECT count(last_analyze) FROM pg_stat_user_tables WHERE relname = 'goods'`);
    const isRefused = ({ code, out, err }: typeof rollback, way: string): boolean =>
      code !== 0 && (out + err).includes(way);
    return {
      figures: {
        upgradeWrites: acknowledged.length,
        upgradeLost: lost,
        upgradeFailed: failed,
        upgradeLongestWaitMs: longestMs,
      },
      claims: [
        claim('a plain up is refused, and names the option', isRefused(unasked, '--upgrade-database')),
        claim('version 15 became 17', before.major === 15 && after.major === 17),
        claim('no acknowledged write was lost', acknowledged.length > 0 && lost === 0),
        claim('no request failed', failed === 0),
        claim('rows, roles, passwords, encodings and settings are the same', after.contents === before.contents),
        claim('the tables are analyzed', analyzed === '1'),
        claim('a rollback is refused, and names the way back', isRefused(rollback, '--with-code')),
      ],
    };
  },
};

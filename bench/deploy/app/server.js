// The one application of the comparison. Each row says which version wrote it, and when.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Server } from 'node:net';
import about from './package.json' with { type: 'json' };

export const SCHEMA = `CREATE TABLE IF NOT EXISTS events (
  seq INTEGER PRIMARY KEY, id TEXT NOT NULL, version INTEGER NOT NULL, atMs REAL NOT NULL
) STRICT`;
const APPEND = 'INSERT INTO events (id, version, atMs) VALUES (?, ?, ?)';
/** Where no proxy drains the process, a client gets this long to send on its kept connection and be told to leave. */
const IDLE_GRACE_MS = Number(process.env.IDLE_GRACE_MS ?? 0);

/** `write(body)` is one durable transaction. `isNotWriter(error)`: the write was refused before any effect. */
export function createApplication(write, isNotWriter) {
  let queue = [];
  let stopping = false;

  function answer(response, status, value, headers = {}) {
    if (stopping) response.setHeader('Connection', 'close');
    response.writeHead(status, headers).end(JSON.stringify(value));
  }

  /** What arrived in one turn of the event loop shares a commit. */
  function commit() {
    const batch = queue;
    queue = [];
    try {
      write((database) => {
        const atMs = Number(process.hrtime.bigint()) / 1e6;
        const append = database.prepare(APPEND);
        for (const { id, clear } of batch) {
          if (clear) database.prepare('DELETE FROM events').run();
          append.run(id, about.build, atMs);
        }
      });
    } catch (error) {
      const refused = { 'Retry-After': '1', 'Idunn-Rejected': 'before-effect' };
      const [status, headers] = isNotWriter(error) ? [503, refused] : [500, {}];
      for (const { response } of batch) answer(response, status, { error: String(error) }, headers);
      return;
    }
    for (const { id, response } of batch) answer(response, 201, { id });
  }

  const server = createServer({ keepAliveTimeout: 65_000 }, (request, response) => {
    if (request.method === 'GET') return answer(response, 200, { version: about.build, pid: process.pid });
    let body = '';
    request.on('data', (piece) => {
      body += piece;
    });
    return request.on('end', () => {
      if (queue.push({ ...JSON.parse(body), response }) === 1) setImmediate(commit);
    });
  });

  async function stop() {
    stopping = true;
    // The `close` of an HTTP server would cut the idle connections at once.
    Server.prototype.close.call(server);
    if (IDLE_GRACE_MS === 0) server.closeIdleConnections();
    else setInterval(() => server.closeIdleConnections(), IDLE_GRACE_MS);
    await once(server, 'close');
  }

  return { server, stop };
}

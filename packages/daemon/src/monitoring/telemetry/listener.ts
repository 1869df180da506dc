import { createServer, type Server } from 'node:http';

/** A scraper needs one connection. The rest is for a second Prometheus and manual requests. */
const CONNECTIONS = 32;
const IDLE_MS = 30_000;

/** Answers `GET /metrics` to anybody, and nothing else. */
export function metricsServer(text: () => Promise<string>): Server {
  const server = createServer((request, response) => {
    const answer = (status: number, body: string, type = 'text/plain; charset=utf-8'): void =>
      void response.writeHead(status, { 'content-type': type }).end(body);
    if (request.method !== 'GET' || request.url?.split('?')[0] !== '/metrics') {
      return answer(404, 'Only GET /metrics is served here.\n');
    }
    text().then(
      (body) => answer(200, body, 'text/plain; version=0.0.4; charset=utf-8'),
      () => answer(500, 'The metrics cannot be read. Run idunn doctor.\n'),
    );
  });
  server.maxConnections = CONNECTIONS;
  return server.setTimeout(IDLE_MS);
}

import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { hostname } from 'node:os';

export const release = JSON.parse(readFileSync(new URL('release.json', import.meta.url), 'utf8'));

/** Serves `answer` as JSON. Each response names its version and its container, also a failed one. */
export function serve(port, answer) {
  const headers = { 'x-version': release.version, 'x-container': hostname() };
  const server = createServer((request, response) => {
    answer(request).then(
      (value) => response.writeHead(200, headers).end(JSON.stringify(value)),
      (error) => response.writeHead(500, headers).end(String(error)),
    );
  });
  server.listen(port);
  process.on('SIGTERM', () => server.close(() => process.exit(0)));
}

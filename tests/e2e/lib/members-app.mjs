// An app with a login, which prints a failed request's cookies, token and query. It stores only a session's digest.
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';

const IS_BROKEN = false;
const [, , data, port, host = '127.0.0.1'] = process.argv;
const fileOf = (session) => join(data, createHash('sha256').update(session).digest('hex'));

createServer(({ method, url, headers }, response) => {
  const session = /session=(\w+)/.exec(headers.cookie ?? '')?.[1] ?? headers.authorization?.split(' ')[1] ?? '';
  if (method === 'POST') {
    // Only letters, so that the session does not look random to the mask.
    const fresh = randomBytes(12)
      .toString('hex')
      .replace(/\d/g, (digit) => 'ghijklmnop'[digit]);
    mkdirSync(data, { recursive: true });
    writeFileSync(fileOf(fresh), '');
    return response.writeHead(303, { location: '/inbox', 'set-cookie': `session=${fresh}; Path=/` }).end();
  }
  if (url === '/' || url === '/health') return response.end('welcome');
  if (!existsSync(fileOf(session))) return response.writeHead(302, { location: '/login' }).end();
  if (!IS_BROKEN) return response.end(`your page ${url.split('?')[0]}`);
  console.error(`no such column: for ${url} with ${JSON.stringify([headers.cookie, headers.authorization])}`);
  return response.writeHead(500, { location: `/error?session=${session}` }).end();
}).listen(Number(port), host);
process.on('SIGTERM', () => process.exit(0));

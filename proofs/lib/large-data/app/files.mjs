// Keeps the uploads. A file's content follows from its name, so that the proof can check it.
import { createHash } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';

async function change({ method, url }) {
  const [id, file] = [url.slice(1), `/uploads/new${url}`];
  if (method === 'DELETE') await rm(file, { force: true });
  if (method !== 'PUT') return;
  await mkdir('/uploads/new', { recursive: true });
  await writeFile(file, createHash('shake256', { outputLength: 8_000 }).update(id).digest(), { flush: true });
}

createServer((request, response) => {
  change(request).then(
    () => response.end(),
    (error) => response.writeHead(500).end(String(error)),
  );
}).listen(3001);
process.on('SIGTERM', () => process.exit(0));

import { extname, join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { readPlainFile, refusal, refused } from '@idunn/kernel';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { send } from '../api/answer.ts';

const FILE_LIMIT_BYTES = 8 * 1024 * 1024;
const COMPRESSED_LIMIT_FILES = 256;

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.txt': 'text/plain; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.ico': 'image/x-icon',
  '.woff2': 'font/woff2',
};

/** The paths that may be served. They are not URL-decoded, and can name no folder but `assets`. */
const FILE = /^\/(?:assets\/)?[\w-][\w.-]{0,200}$/;

/** Serves the files of the built page, which contain no data of a fleet. Other paths are deep links into the page. */
export function pageFiles(directory: string): (request: FastifyRequest, reply: FastifyReply) => Promise<FastifyReply> {
  const compressed = new Map<string, Promise<Buffer>>();
  return async ({ url, headers }, reply) => {
    const [path = ''] = url.split('?');
    const isAsset = path.startsWith('/assets/');
    // A deep link gets index.html. An invalid path under /assets/ gets `null`, which becomes a 404.
    const name = FILE.test(path) && Object.hasOwn(TYPES, extname(path)) ? path : isAsset ? null : '/index.html';
    const readOptions = { limitBytes: FILE_LIMIT_BYTES };
    const bytes = name === null ? null : await readPlainFile(join(directory, name), readOptions);
    if (bytes === null && name === '/index.html') {
      return send(reply, refused(refusal('page-not-built', 'The page’s index.html is missing.')));
    }
    if (bytes === null || name === null) return reply.code(404).send('There is no such file.\n');

    void reply.type(TYPES[extname(name)] ?? '');
    if (!isAsset) return reply.send(bytes);

    // An asset's name contains the hash of its content, so a browser may cache it for good.
    void reply.header('cache-control', 'public, max-age=31536000, immutable').header('vary', 'accept-encoding');
    // The pattern matches `gzip`, unless the browser rules it out with `q=0`.
    if (!/\bgzip\b(?!;\s*q=0(?:\.0*)?\s*(?:,|$))/.test(headers['accept-encoding'] ?? '')) return reply.send(bytes);
    if (compressed.size >= COMPRESSED_LIMIT_FILES) compressed.clear();
    const gzipped = compressed.get(name) ?? promisify(gzip)(bytes, { level: 9 });
    compressed.set(name, gzipped);
    return reply.header('content-encoding', 'gzip').send(await gzipped);
  };
}

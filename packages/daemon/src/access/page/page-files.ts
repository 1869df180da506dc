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

/** Answers with the files of the built page, which hold nothing of a fleet. Any other path is a deep link. */
export function pageFiles(directory: string): (request: FastifyRequest, reply: FastifyReply) => Promise<FastifyReply> {
  const compressed = new Map<string, Promise<Buffer>>();
  return async ({ url, headers }, reply) => {
    const [path = ''] = url.split('?');
    const isAsset = path.startsWith('/assets/');
    const name = FILE.test(path) && Object.hasOwn(TYPES, extname(path)) ? path : isAsset ? null : '/index.html';
    const about = { limitBytes: FILE_LIMIT_BYTES };
    const bytes = name === null ? null : await readPlainFile(join(directory, name), about);
    if (bytes === null && name === '/index.html') {
      return send(reply, refused(refusal('page-not-built', 'The page’s index.html is missing.')));
    }
    if (bytes === null || name === null) return reply.code(404).send('There is no such file.\n');
    void reply.type(TYPES[extname(name)] ?? '');
    if (!isAsset) return reply.send(bytes);
    // An asset's name holds the hash of its content.
    void reply.header('cache-control', 'public, max-age=31536000, immutable').header('vary', 'accept-encoding');
    if (!/\bgzip\b(?!;\s*q=0(?:\.0*)?\s*(?:,|$))/.test(headers['accept-encoding'] ?? '')) return reply.send(bytes);
    if (compressed.size >= COMPRESSED_LIMIT_FILES) compressed.clear();
    const packed = compressed.get(name) ?? promisify(gzip)(bytes, { level: 9 });
    compressed.set(name, packed);
    return reply.header('content-encoding', 'gzip').send(await packed);
  };
}

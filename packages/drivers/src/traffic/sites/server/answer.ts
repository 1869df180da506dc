import { type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http';
import send from 'send';
import { type Choice, type ChosenFile, within } from './choose.ts';
import type { Release } from './release.ts';
import { typeOf } from './types.ts';

const FOR_EVER = 'public, max-age=31536000, immutable';
/** In the order of preference. */
const ENCODINGS = { br: '.br', gzip: '.gz' } as const;
/** A file's time says nothing here: a rollback brings an older one back. The digest is the only validator. */
const SEND = { dotfiles: 'allow', index: false, etag: false, lastModified: false, cacheControl: false } as const;

export function answer(request: IncomingMessage, response: ServerResponse, release: Release, choice: Choice): void {
  if (choice.kind === 'malformed') return say(response, 400);
  if (choice.kind === 'redirect') return say(response, 301, { Location: choice.location });
  const status = choice.kind === 'file' ? 200 : choice.status;
  const vary = choice.kind === 'missing' ? ['Accept', 'Sec-Fetch-Mode'] : [];
  const { found } = choice;
  if (found === null) return say(response, status, { Vary: vary.join(', ') });
  const copies = compressed(found);
  const [encoding, { file, digest }] = copies.find(([name]) => accepts(request, name)) ?? [null, found];
  if (copies.length > 0) vary.push('Accept-Encoding');
  response
    .setHeader('Content-Type', typeOf(found.path))
    .setHeader('Cache-Control', release.isImmutable(found.path) ? FOR_EVER : 'no-cache')
    .setHeader('X-Content-Type-Options', 'nosniff');
  for (const [name, value] of release.headersOf(found.path)) response.setHeader(name, value);
  // The next release may have a file at this path.
  if (choice.kind === 'missing') response.setHeader('Cache-Control', 'no-cache');
  if (vary.length > 0) response.appendHeader('Vary', vary.join(', '));
  if (encoding !== null) response.setHeader('Content-Encoding', encoding);
  if (status === 200) response.setHeader('ETag', `"${digest.slice(-32)}"`);
  response.statusCode = status;
  send(request, encodeURIComponent(file), { ...SEND, acceptRanges: status === 200 })
    .on('error', (error: { readonly status?: number; readonly headers?: Record<string, string> }) =>
      say(response, error.status ?? 500, error.headers),
    )
    .pipe(response);
}

/** An answer of the server's own, in place of whatever was prepared. */
export function say(response: ServerResponse, status: number, headers = {}, text = STATUS_CODES[status]): void {
  if (response.headersSent) return void response.destroy();
  for (const name of response.getHeaderNames()) response.removeHeader(name);
  const own = { 'Content-Type': 'text/plain; charset=utf-8', 'Content-Length': Buffer.byteLength(text ?? '') };
  response.writeHead(status, { ...own, 'Cache-Control': 'no-cache', ...headers }).end(text);
}

const compressed = ({ tree, path }: ChosenFile): readonly (readonly [string, ChosenFile])[] =>
  Object.entries(ENCODINGS).flatMap(([encoding, ending]) => {
    const copy = tree.lists(path + ending) ? within(tree, path + ending) : null;
    return copy === null ? [] : [[encoding, copy] as const];
  });

const accepts = ({ headers }: IncomingMessage, encoding: string): boolean =>
  (headers['accept-encoding'] ?? '').split(',').some((offer) => {
    const [name, weight = 'q=1'] = offer.toLowerCase().replaceAll(' ', '').split(';');
    return name === encoding && Number(weight.slice('q='.length)) > 0;
  });

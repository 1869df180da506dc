import type { AnswerHead } from '../http/answer-head.ts';
import { listOf } from '../http/grammar.ts';
import type { RequestHead } from '../http/request-head.ts';
import { LIMITS } from '../limits.ts';

const COMPRESSIBLE_TYPES = [
  /^text\/(?!event-stream$)/,
  /^application\/(?:json|xml|wasm|yaml|(?:x-)?javascript|x-ndjson)$/,
  // gRPC and Connect are excluded, because these protocols compress each message themselves.
  /^(?:application|image)\/(?!grpc|connect\+).+\+(?:json|xml)$/,
  /^(?:font\/[ot]tf|image\/(?:x-icon|vnd\.microsoft\.icon))$/,
];
const NO_TRANSFORM = /^cache-control:[^\r]*\bno-transform\b/im;
/**
 * A response with one of these fields is not compressed, because they describe the exact bytes that the service sent.
 */
const FIXES_BYTES = /^(?:content-encoding|content-md5|(?:[\w-]+-)?digest|signature|x-amz-checksum-\w+):/im;
const ACCEPT_ENCODING = /^accept-encoding:([^\r]*)/gim;
const VARY = /^vary:([^\r]*)/gim;

const listItems = (lines: string, field: RegExp): readonly string[] =>
  [...lines.matchAll(field)].flatMap(([, value = '']) => listOf(value));

/** Whether the client accepts gzip, and does not prefer the plain body (RFC 9110, 12.5.3). */
export function wantsGzip({ lines, minor }: RequestHead): boolean {
  // Range requests get no gzip, because a range counts uncompressed bytes. Neither do HTTP/1.0 clients, which cannot
  // tell a complete body of unknown length from a truncated one.
  if (minor === 0 || /^range:/im.test(lines) || NO_TRANSFORM.test(lines)) return false;
  const weights = new Map<string, number>();
  for (const member of listItems(lines, ACCEPT_ENCODING)) {
    const [coding = '', weight = 'q=1'] = member.split(';').map((part) => part.trim());
    weights.set(coding, Number(weight.slice('q='.length)));
  }
  const gzip = weights.get('gzip') ?? weights.get('x-gzip') ?? weights.get('*') ?? 0;
  return gzip > 0 && gzip >= (weights.get('identity') ?? 0);
}

/** Whether the router may compress this content for some client (RFC 9110, 7.7). */
export function isCompressible({ status, type, framing, lines }: AnswerHead): boolean {
  if (type === null || status === 204 || status === 205) return false;
  if (status !== 206 && typeof framing === 'number' && framing < LIMITS.compressFromBytes) return false;
  const mediaType = type.replace(/;.*/s, '').trim().toLowerCase();
  return (
    COMPRESSIBLE_TYPES.some((pattern) => pattern.test(mediaType)) &&
    !FIXES_BYTES.test(lines) &&
    !NO_TRANSFORM.test(lines)
  );
}

/** Tells caches that the answer depends on `Accept-Encoding` (RFC 9110, 12.5.5). */
export function withVary(lines: string): string {
  const names = listItems(lines, VARY);
  if (names.includes('accept-encoding') || names.includes('*')) return lines;
  // Extend the existing `Vary` line, because some caches read only one.
  if (names.length > 0) return lines.replace(/^vary:[^\r]*/im, '$&, Accept-Encoding');
  return `${lines}Vary: Accept-Encoding\r\n`;
}

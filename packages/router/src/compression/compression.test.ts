import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { readAnswerHead } from '../http/answer-head.ts';
import type { RequestHead } from '../http/request-head.ts';
import { LIMITS } from '../limits.ts';
import { Compression } from './compression.ts';
import { CompressionBudget } from './time-budget.ts';

const [GZIP, HTML] = ['Accept-Encoding: gzip', 'Content-Type: Text/HTML; charset=utf-8'];
const idle = new CompressionBudget({ monotonicMs: () => 0 });

function exchange(request: string, answer: string, status = 200, budget = idle) {
  const compression = new Compression({ method: 'GET', minor: 1, lines: `${request}\r\n` } as RequestHead, budget);
  const { lines } = compression.answer(readAnswerHead(`HTTP/1.1 ${status} X\r\n${answer}\r\n\r\n`) ?? assert.fail());
  return { compression, lines, isCompressed: lines.includes('Content-Encoding: gzip') };
}

test('the request decides between gzip and the plain body, and both answers vary', () => {
  const accepting = ['br, GZIP', '*', 'gzip ; q=0.1', 'br\r\naccept-encoding: gzip'];
  const refusing = [
    '',
    'br',
    'gzip;q=0, *',
    'gzip;q=x',
    'gzip;q=0.5, identity',
    'gzip\r\nRange: bytes=0-',
    'gzip\r\nCache-Control: no-transform',
  ];
  for (const codings of [...accepting, ...refusing]) {
    const { lines, isCompressed } = exchange(`Accept-Encoding: ${codings}`, `${HTML}\r\nVary: Cookie`);
    assert.equal(isCompressed, accepting.includes(codings), codings);
    assert.match(lines, /^Vary: Cookie, Accept-Encoding\r$/m);
  }
});

test('an answer passes unchanged if it is small, encoded, signed, partial, an event stream or no text', () => {
  const fields = [
    'Content-Length: 90',
    'Content-Encoding: br',
    'Cache-Control: public, no-transform',
    'Repr-Digest: x',
  ];
  const types = ['text/event-stream; charset=utf-8', 'image/png', 'application/grpc+json'];
  for (const answer of [...fields.map((one) => `${HTML}\r\n${one}`), ...types.map((one) => `Content-Type: ${one}`)]) {
    assert.doesNotMatch(exchange(GZIP, answer).lines, /gzip|Vary/, answer);
  }
  for (const status of [204, 206, 304]) assert.equal(exchange(GZIP, HTML, status).isCompressed, false);
});

test('the service gets its own tag back in a condition, but never for a range', () => {
  const { lines } = exchange(GZIP, `${HTML}\r\nETag: "a$&"\r\nAccept-Ranges: bytes`);
  assert.doesNotMatch(lines, /Accept-Ranges/);
  const tag = /^ETag: (W\/.*)\r/m.exec(lines)?.[1];
  const { forwarded } = exchange(`If-Match: W/"b", ${tag}\r\nIf-Range: ${tag}`, HTML).compression;
  assert.equal(forwarded.lines, `If-Match: W/"b", "a$&"\r\nIf-Range: ${tag}\r\n`);
});

test('without time, a new answer is plain and one that has begun stays valid', () => {
  let nowMs = 0;
  const budget = new CompressionBudget({ monotonicMs: () => nowMs });
  const { compression } = exchange(GZIP, HTML, 200, budget);
  const piece = Buffer.from('quince jam '.repeat(7_000));
  const output = [compression.encode(piece, false)];
  budget.spend(() => (nowMs += LIMITS.compressMsPerSecond));
  assert.equal(exchange(GZIP, HTML, 200, budget).isCompressed, false);
  output.push(compression.encode(piece, false));
  nowMs = 1_000;
  output.push(compression.encode(piece, true));
  assert.deepEqual(
    output.map(({ length }) => length < piece.length),
    [true, false, true],
  );
  assert.ok(gunzipSync(Buffer.concat(output)).equals(Buffer.concat([piece, piece, piece])));
  assert.equal(gunzipSync(exchange(GZIP, HTML).compression.encode(Buffer.alloc(0), true)).length, 0);
});

import type { Draw } from '../draw.ts';

export type Side = 'request' | 'answer';

const FIELDS = [
  'Accept: */*',
  'Cookie: a=1; b="2"',
  'X-Empty:',
  'x-tight:1',
  'X-Loose: \t two words \t',
  'X-Latin: caf\xe9\xa0',
  'Connection: keep-alive',
  'Connection: X-Empty',
  'Content-Type: text/plain',
  'TE: trailers',
  'X-Forwarded-For: 192.0.2.1',
];
const CONTENTS = ['a', 'hello world', '\r\n', '0\r\n\r\n', 'GET /inner HTTP/1.1\r\nHost: x\r\n\r\n', '\0\xff'];
const BYTES = ['\r', '\n', '\r\n', ...'\0\t\v\f\x7f\x85\xa0 :;,="\\+-01fx#@/'.split('')];
const LINES = [
  '',
  ' folded',
  'Host: other',
  'Content-Length: 0',
  'Content-Length: 5',
  'Content-Length: 005',
  'Content-Length: 18446744073709551621',
  'Transfer-Encoding: chunked',
  'Transfer-Encoding: identity',
  'Transfer-Encoding: gzip, chunked',
  'Transfer-Encoding:',
  'Transfer-Encoding: chunked\t',
  'Connection: close',
  'Connection: Content-Length, Transfer-Encoding, Host',
  '10000000000000005',
];

const some = (draw: Draw, most: number, one: () => string): string =>
  Array.from({ length: draw.below(most + 1) }, one).join('');

/** One well-formed message, after which its connection goes on. */
export function wellFormed(draw: Draw, side: Side): string {
  const fields = some(draw, 4, () => `${draw.one(FIELDS)}\r\n`);
  if (side === 'request') {
    const line = `${draw.one(['GET', 'POST', 'PUT', 'M-SEARCH'])} ${draw.one(['/', '/a/b?c=%20', 'http://x/y'])}`;
    return `${line} HTTP/1.1\r\nHost: x\r\n${fields}${draw.chance(25) ? '\r\n' : framedBody(draw)}`;
  }
  const interim = draw.chance(10) ? 'HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n' : '';
  if (draw.chance(15)) return `${interim}HTTP/1.1 ${draw.one(['204 None', '304 Same'])}\r\n${fields}\r\n`;
  return `${interim}HTTP/1.1 ${draw.one(['200 OK', '200', '404 Not Found', '500 '])}\r\n${fields}${framedBody(draw)}`;
}

function framedBody(draw: Draw): string {
  if (draw.chance(40)) {
    const content = some(draw, 3, () => draw.one(CONTENTS));
    return `${draw.one(['Content-Length', 'content-length'])}: ${content.length}\r\n\r\n${content}`;
  }
  const extension = (): string => draw.one(['', '', '', ';a', ';a=b', ';a="b \\" c";d']);
  const chunks = some(draw, 3, () => {
    const content = draw.one(CONTENTS);
    return `${draw.one(['', '00'])}${content.length.toString(16)}${extension()}\r\n${content}\r\n`;
  });
  const trailers = draw.one(['', '', 'X-Sum: 1\r\n']);
  return `Transfer-Encoding: ${draw.one(['chunked', 'Chunked'])}\r\n\r\n${chunks}0${extension()}\r\n${trailers}\r\n`;
}

/** One change, most often at the edge of a line or a value. */
export function altered(draw: Draw, text: string): string {
  const oneOf = (pattern: RegExp): number => {
    const places = [...text.matchAll(pattern)];
    return places[draw.below(places.length)]?.index ?? 0;
  };
  if (draw.chance(5)) return text.replace('HTTP/1.1', 'HTTP/1.0');
  if (draw.chance(30)) {
    const at = oneOf(/\n/g) + 1;
    return `${text.slice(0, at)}${draw.one(LINES)}\r\n${text.slice(at)}`;
  }
  const at = draw.chance(60) ? oneOf(/[\r\n:; ]/g) + draw.below(2) : draw.below(text.length);
  const byte = draw.chance(80) ? draw.one(BYTES) : String.fromCharCode(draw.below(256));
  return text.slice(0, at) + (draw.chance(80) ? byte : '') + text.slice(at + draw.below(2));
}

/** As a network might deliver it. */
export function inPieces(draw: Draw, text: string): readonly string[] {
  const most = draw.chance(10) ? 1 : 60;
  const pieces: string[] = [];
  for (let at = 0; at < text.length;) pieces.push(text.slice(at, (at += 1 + draw.below(most))));
  return pieces;
}

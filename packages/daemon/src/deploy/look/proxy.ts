// Carries one request of a browser to a copy, and rewrites the response.
import type { ClientRequest, IncomingMessage, ServerResponse } from 'node:http';
import { type Duplex, pipeline, type Readable } from 'node:stream';
import { createBrotliDecompress, createUnzip } from 'node:zlib';
import { type CopyExchange, requestHeaders, responseHeaders } from './headers.ts';
import { noticePage, withMark } from './mark.ts';
import { appPolicies, copyPolicy, scriptNonceIn } from './policy.ts';
import type { CopyDestination } from './sites.ts';

const { request: send } = process.getBuiltinModule('node:http');

/** Of a longer text, only the beginning has its addresses replaced. The policy still guards the rest. */
const REWRITE_LIMIT_BYTES = 16 * 1_048_576;
const TEXT = /^text\/(?:html|css|x-component|xml)|^(?:text|application)\/(?:x-)?javascript|[/+](?:json|xml)\b|\.html\b/;
const HTML = /^(?:text\/html|application\/xhtml)/;
const DECODERS: Readonly<Record<string, () => Duplex>> = {
  gzip: createUnzip,
  deflate: createUnzip,
  br: createBrotliDecompress,
};

export interface CopyConnection extends CopyExchange {
  readonly destination: CopyDestination;
  readonly socket: Duplex;
}

export function sendNotice(response: ServerResponse, status: number, ...page: Parameters<typeof noticePage>): void {
  const headers = { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-store' };
  response.writeHead(status, headers).end(noticePage(...page));
}

function ask({ method, headers }: IncomingMessage, connection: CopyConnection, more: object = {}): ClientRequest {
  const { destination, socket, addresses } = connection;
  const path = addresses.toLive(destination.url);
  const sent = { ...requestHeaders(headers, connection, destination), ...more };
  return send({ createConnection: () => socket, method, path, headers: sent });
}

export function proxyRequest(request: IncomingMessage, response: ServerResponse, connection: CopyConnection): void {
  const fail = (error: Error): void => {
    if (response.headersSent) response.destroy();
    else sendNotice(response, 502, 'The copy did not answer', `The new version dropped the request: ${error.message}.`);
  };
  const outgoing = ask(request, connection).on('error', fail);
  outgoing.on('response', (answer) => void relay(request, answer, response, connection).catch(fail));
  response.on('close', () => connection.socket.destroy());
  pipeline(request, outgoing, () => {});
}

async function relay(
  request: IncomingMessage,
  answer: IncomingMessage,
  response: ServerResponse,
  connection: CopyConnection,
) {
  const { origins, toCopy } = connection.addresses;
  const status = answer.statusCode ?? 502;
  const { 'content-security-policy': appPolicy = '', ...headers } = responseHeaders(answer.headers, connection);
  const next = status >= 300 && status < 400 ? URL.parse(headers.location ?? '', connection.origin) : null;
  if (next !== null && /^https?:$/.test(next.protocol) && !origins.includes(next.origin)) {
    const text = `The app sends you to ${next.host}, which is not part of the copy. What you do there is real.`;
    return sendNotice(response, 409, 'This leaves the copy', text, next.href);
  }

  const policies = (html: string): object => ({
    'content-security-policy': [...appPolicies(String(appPolicy), origins), copyPolicy(origins, html)],
  });
  const { 'content-length': _, 'content-encoding': encoding = 'identity', ...unsized } = headers;
  const type = headers['content-type']?.toLowerCase() ?? '';
  const isWhole = request.method !== 'HEAD' && ![204, 206, 304].includes(status);
  const isDownload = /^attachment/i.test(headers['content-disposition'] ?? '');
  const decoder = DECODERS[encoding];
  if (!TEXT.test(type) || !isWhole || isDownload || (decoder === undefined && encoding !== 'identity')) {
    response.writeHead(status, { ...headers, ...policies('') }).flushHeaders();
    return void pipeline(answer, response, () => {});
  }

  const body: Readable = decoder === undefined ? answer : pipeline(answer, decoder(), () => {});
  // Addresses are ASCII, and latin1 keeps every other byte as it is.
  const text = toCopy((await readBeginning(body)).toString('latin1'));
  const isDocument = request.headers['sec-fetch-mode'] === 'navigate';
  const html = HTML.test(type) ? withMark(text, { isDocument, nonce: scriptNonceIn(String(appPolicy)) }) : null;
  response.writeHead(status, { ...unsized, ...policies(html ?? '') }).write(html ?? text, 'latin1');
  if (body.readableEnded) response.end();
  else pipeline(body, response, () => {});
}

async function readBeginning(body: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes >= REWRITE_LIMIT_BYTES) break;
  }
  return Buffer.concat(chunks);
}

/** Carries a WebSocket. Its messages pass unchanged. */
export function proxyUpgrade(
  request: IncomingMessage,
  browser: Duplex,
  head: Buffer,
  connection: CopyConnection,
): void {
  const outgoing = ask(request, connection, { connection: 'Upgrade', upgrade: request.headers.upgrade });
  const abandon = (): void => void connection.socket.destroy();
  browser.on('close', abandon);
  outgoing.on('error', () => browser.destroy());
  outgoing.on('response', ({ statusCode }) =>
    browser.end(`HTTP/1.1 ${statusCode} Refused\r\nconnection: close\r\n\r\n`),
  );
  outgoing.on('upgrade', ({ headers }, app, appHead) => {
    const all = { ...responseHeaders(headers, connection), connection: 'Upgrade', upgrade: headers.upgrade };
    const lines = Object.entries(all).flatMap(([name, value = []]) => [value].flat().map((one) => `${name}: ${one}`));
    browser.write(['HTTP/1.1 101 Switching Protocols', ...lines, '', ''].join('\r\n'), 'latin1');
    if (appHead.length > 0) browser.write(appHead);
    if (head.length > 0) app.write(head);
    // A side that has closed may still have bytes on the way to it or from it. Only a failure ends both at once.
    browser.off('close', abandon);
    app.allowHalfOpen = true;
    pipeline(browser, app, browser, () => {});
  });
  outgoing.end();
}

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, SocketAddress } from 'node:net';
import type { ExplorerResult } from './orders.ts';

/** Mail, MySQL, PostgreSQL, RabbitMQ, Redis, Meilisearch, Kafka, Elasticsearch, memcached and MongoDB. */
const USUAL_PORTS = [25, 465, 587, 3_306, 5_432, 5_672, 6_379, 7_700, 9_092, 9_200, 11_211, 27_017];
const NAMES_LIMIT = 64;
const LISTEN = '0A';
const DNS = { port: 53, headerBytes: 12, typeA: 1, response: 0x8180 } as const;
/** An A record: the question's name, class IN, no time to live, 127.0.0.1 (RFC 1035, 4.1.3). */
const LOOPBACK_RECORD = Buffer.from('c00c000100010000000000047f000001', 'hex');

/** The listening TCP sockets of this network namespace. */
export function listeningSockets(): ExplorerResult['listening'] {
  const tables = ['/proc/net/tcp', '/proc/net/tcp6'].filter(existsSync).map((file) => readFileSync(file, 'utf8'));
  const rows = tables.flatMap((table) => table.split('\n')).map((line) => line.trim().split(/\s+/));
  const addresses = rows.flatMap(([, local = '', , state]) => (state === LISTEN ? local : []));
  return [...new Set(addresses)].map(parseAddress);
}

/** Parses an `ADDRESS:PORT` of /proc/net/tcp. Both are in hex, and each four bytes of the address are reversed. */
function parseAddress(local: string): ExplorerResult['listening'][number] {
  const [hex = '', port = ''] = local.split(':');
  const bytes = Buffer.from(hex, 'hex').swap32();
  const long = bytes.toString('hex').replaceAll(/(.{4})(?!$)/g, '$1:');
  const address = bytes.length === 4 ? bytes.join('.') : new SocketAddress({ address: long, family: 'ipv6' }).address;
  return { address: address.replace('::ffff:', ''), port: Number.parseInt(port, 16) };
}

/**
 * Listens on the ports of the usual servers, and resolves every name to them. It closes each connection at once. The
 * returned function tells what the app called and looked up.
 */
export async function openDecoys(taken: readonly (number | null)[], during: () => string) {
  const dialled = new Map<number, string>();
  const lookedUp = new Map<string, string>();
  const isOpen = (opened: Promise<unknown>): Promise<boolean> => opened.then(Boolean, () => false);
  for (const port of USUAL_PORTS.filter((one) => !taken.includes(one))) {
    const server = createServer((socket) => {
      if (!dialled.has(port)) dialled.set(port, during());
      socket.destroy();
    });
    await isOpen(once(server.listen(port, '127.0.0.1'), 'listening'));
  }

  const resolver = createSocket('udp4').on('message', (query, { port, address }) => {
    const answered = answerTo(query);
    if (answered === null) return;
    if (lookedUp.size < NAMES_LIMIT && !lookedUp.has(answered.name)) lookedUp.set(answered.name, during());
    resolver.send(answered.answer, port, address, () => {});
  });
  const resolves = await isOpen(once(resolver.bind(DNS.port, '127.0.0.1'), 'listening'));
  const reason = 'Only a daemon that runs as root can listen for name lookups and for mail.';
  return (): Pick<ExplorerResult, 'dialled' | 'lookedUp' | 'unseen'> => ({
    dialled: [...dialled].map(([port, name]) => ({ port, during: name })),
    lookedUp: [...lookedUp].map(([name, run]) => ({ name, during: run })),
    unseen: resolves ? [] : [{ what: 'lookedUp', reason }],
  });
}

/** Answers a DNS query: with 127.0.0.1 for an A record, and otherwise with none. Returns `null` if it is cut off. */
function answerTo(query: Buffer): { readonly name: string; readonly answer: Buffer } | null {
  const labels: string[] = [];
  let at: number = DNS.headerBytes;
  for (let size = query[at]; size; size = query[at]) {
    labels.push(query.toString('latin1', at + 1, at + 1 + size));
    at += 1 + size;
  }
  // The question must still hold the name's last byte, the type and the class.
  if (query.length < at + 5) return null;

  const records = query.readUInt16BE(at + 1) === DNS.typeA ? [LOOPBACK_RECORD] : [];
  const answer = Buffer.concat([query.subarray(0, at + 5), ...records]).fill(0, 6, DNS.headerBytes);
  answer.writeUInt16BE(DNS.response, 2);
  answer.writeUInt16BE(records.length, 6);
  return { name: labels.join('.').toLowerCase(), answer };
}

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import type { Scope } from './fleet.ts';
import { until } from './until.ts';

const PEBBLE = '/usr/bin/pebble';
const DNS = '/usr/bin/pebble-challtestsrv';

/** The reason to skip, or `false`. */
export const NO_PEBBLE = existsSync(PEBBLE) && existsSync(DNS) ? false : 'the Debian package pebble is not installed';

export interface PebbleOptions {
  /** Where it validates HTTP-01 and TLS-ALPN-01. */
  readonly httpPort: number;
  readonly tlsPort: number;
  /** The IPv4 address that every name resolves to; 127.0.0.1 otherwise. */
  readonly address?: string;
  /** Lifetime of its certificates; 90 days otherwise. */
  readonly lifetimeS?: number;
  /** Words before each program, such as `nsenter` into a network of its own. Ports are then not looked at from here. */
  readonly within?: readonly string[];
}

/** Debian's Pebble with real validation and a DNS server of its own, all on loopback. */
export interface Pebble {
  readonly directory: string;
  /** Trusts its API. Everybody may read it. */
  readonly caFile: string;
  /** The key of `caFile`, for a stand-in of its API. */
  readonly keyFile: string;
  /** `[acme]` for fleet.toml. */
  readonly fleetTable: string;
  /** Where its root certificate is served, under `caFile`. */
  readonly rootUrl: string;
  /** The root of what it issues, in PEM. Not with `within`. */
  root(): Promise<string>;
  /** Lets one name resolve to an address of loopback, or with `null` to none. Not with `within`. */
  resolve(name: string, address: string | null): Promise<void>;
  /** The address of its DNS server. */
  readonly dns: string;
  /** Adds a TXT record, or with `null` removes all of the name, which ends with a dot. Not with `within`. */
  setText(host: string, value: string | null): Promise<void>;
  log(): string;
  /** How many certificates it has issued. */
  issued(): number;
}

export async function startPebble(t: Pick<Scope, 'after'>, options: PebbleOptions): Promise<Pebble> {
  const { httpPort, tlsPort, address = '127.0.0.1', lifetimeS = 90 * 86_400, within = [] } = options;
  const work = await mkdtemp('/tmp/pebble-');
  await chmod(work, 0o755);
  const children: ChildProcess[] = [];
  t.after(async () => {
    const running = children.filter((child) => child.exitCode === null && child.signalCode === null);
    for (const child of running) child.kill('SIGKILL');
    await Promise.all(running.map((child) => once(child, 'exit')));
    await rm(work, { recursive: true, force: true });
  });
  const [caFile, keyFile, config] = [join(work, 'api.pem'), join(work, 'api.key'), join(work, 'pebble.json')];
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', keyFile];
  const subject = ['-subj', '/CN=Pebble API', '-addext', 'subjectAltName=IP:127.0.0.1'];
  execFileSync('openssl', ['req', '-x509', ...key, ...subject, '-out', caFile, '-days', '2'], { stdio: 'ignore' });
  const [api = '', management = '', dns = '', dnsManagement = ''] = await freeAddresses(4);
  const pebble = {
    listenAddress: api,
    managementListenAddress: management,
    certificate: caFile,
    privateKey: keyFile,
    httpPort,
    tlsPort,
    certificateValidityPeriod: lifetimeS,
  };
  await writeFile(config, JSON.stringify({ pebble }));
  let log = '';
  const start = (...argv: readonly string[]): void => {
    const [program = '', ...words] = [...within, ...argv];
    // Every order is validated anew, and at once. One nonce in twenty is rejected, as by default.
    const env = { PATH: process.env['PATH'], PEBBLE_VA_NOSLEEP: '1', PEBBLE_AUTHZREUSE: '0' };
    const child = spawn(program, words, { env, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (log += chunk.toString()));
    children.push(child);
  };
  const unused = ['-http01', '', '-https01', '', '-tlsalpn01', '', '-defaultIPv6', ''];
  start(DNS, '-dns01', dns, '-management', dnsManagement, '-defaultIPv4', address, ...unused);
  start(PEBBLE, '-config', config, '-dnsserver', dns);
  await until(
    () => log,
    (said) => said.includes('ACME directory available') && said.includes('Starting management server'),
  );
  const ca = await readFile(caFile, 'utf8');
  const directory = `https://${api}/dir`;
  const rootUrl = `https://${management}/roots/0`;
  const tell = async (path: string, body: object): Promise<void> => {
    const answer = await fetch(`http://${dnsManagement}/${path}`, { method: 'POST', body: JSON.stringify(body) });
    if (!answer.ok) throw new Error(`the DNS server answered ${answer.status} to ${path}`);
  };
  const get = (url: string): Promise<string> =>
    new Promise((resolve, reject) => {
      request(url, { ca, agent: false }, (answer) => {
        answer.toArray().then((chunks) => resolve(Buffer.concat(chunks).toString()), reject);
      })
        .once('error', reject)
        .end();
    });
  if (within.length === 0) await until(() => Promise.all([directory, rootUrl].map(get)).catch(() => null), Boolean);
  return {
    directory,
    caFile,
    keyFile,
    fleetTable: `\n[acme]\ndirectory = "${directory}"\nagree_to_terms = true\nca_file = "${caFile}"\n`,
    rootUrl,
    root: () => get(rootUrl),
    async resolve(name, to) {
      const host = `${name}.`;
      await tell('clear-a', { host });
      await tell(to === null ? 'set-servfail' : 'clear-servfail', { host });
      if (to !== null) await tell('add-a', { host, addresses: [to] });
    },
    dns,
    setText: (host, value) => (value === null ? tell('clear-txt', { host }) : tell('set-txt', { host, value })),
    log: () => log,
    issued: () => log.match(/Issued certificate serial/g)?.length ?? 0,
  };
}

async function freeAddresses(count: number): Promise<readonly string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const addresses = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return addresses;
}

import { spawn } from 'node:child_process';
import { createPrivateKey, randomUUID, sign, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import { until } from '../../tests/e2e/lib/until.ts';

const fixture = (name: string): string =>
  fileURLToPath(new URL(`../../packages/release/src/testing/fixtures/localhost.${name}.pem`, import.meta.url));
export const CERTIFICATE = fixture('cert');
export const LOGIN = { username: 'ada', password: 'only-for-this-proof' };
export const BASIC = Buffer.from(`${LOGIN.username}:${LOGIN.password}`).toString('base64');
/** That password under bcrypt, the only hash that the registry takes. */
const HTPASSWD = 'ada:$2a$04$abcdefghijklmnopqrstuuzN5w.BfWRiWbPB2zLQYR4HcRscNzCiO\n';

async function listening(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Gives the login a token that the registry verifies by the certificate, as Docker Hub's token service does. */
async function tokenService(scope: Scope): Promise<number> {
  const key = createPrivateKey(await readFile(fixture('key')));
  const x5c = [new X509Certificate(await readFile(CERTIFICATE)).raw.toString('base64')];
  const server = createHttpServer(({ url = '', headers }, response) => {
    if (headers.authorization !== `Basic ${BASIC}`) return void response.writeHead(401).end();
    const { searchParams: asked } = new URL(url, 'http://localhost');
    const scopes = asked.getAll('scope').map((one) => one.split(':'));
    const access = scopes.map(([type, name, actions = '']) => ({ type, name, actions: actions.split(',') }));
    const now = Math.floor(Date.now() / 1_000);
    const claims = {
      iss: 'proof',
      sub: 'ada',
      aud: asked.get('service'),
      nbf: now - 5,
      exp: now + 300,
      jti: randomUUID(),
    };
    const signed = [
      { typ: 'JWT', alg: 'ES256', x5c },
      { ...claims, access },
    ].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
    const signature = sign('sha256', Buffer.from(signed.join('.')), { key, dsaEncoding: 'ieee-p1363' });
    response.end(JSON.stringify({ token: [...signed, signature.toString('base64url')].join('.') }));
  });
  scope.after(async () => void server.close());
  return listening(server);
}

/** Debian's registry on loopback: with tokens over plain HTTP, or with a password over TLS. */
export async function startRegistry(scope: Scope, login: 'token' | 'password') {
  const directory = await mkdtemp('/tmp/iregistry-');
  const probe = createServer();
  const port = await listening(probe);
  await once(probe.close(), 'close');
  const path = join(directory, 'htpasswd');
  await writeFile(path, HTPASSWD);
  const realm = login === 'token' ? `http://127.0.0.1:${await tokenService(scope)}/token` : 'proof';
  const configuration = {
    version: '0.1',
    log: { level: 'error', accesslog: { disabled: true } },
    storage: { filesystem: { rootdirectory: directory } },
    http: {
      addr: `127.0.0.1:${port}`,
      ...(login === 'password' && { tls: { certificate: CERTIFICATE, key: fixture('key') } }),
    },
    auth:
      login === 'token'
        ? { token: { realm, service: 'registry', issuer: 'proof', rootcertbundle: CERTIFICATE } }
        : { htpasswd: { realm, path } },
  };
  await writeFile(join(directory, 'config.yml'), JSON.stringify(configuration));
  const child = spawn('docker-registry', ['serve', join(directory, 'config.yml')], { stdio: 'ignore' });
  const ended = once(child, 'exit');
  const stop = async (): Promise<void> => void (child.kill('SIGKILL'), await ended);
  scope.after(() => stop().then(() => rm(directory, { recursive: true, force: true })));
  const isOpen = (): Promise<boolean> => {
    const socket = connect(port, '127.0.0.1');
    return once(socket, 'connect')
      .then(
        () => true,
        () => false,
      )
      .finally(() => socket.destroy());
  };
  await until(isOpen, (open) => open);
  const fileOf = (digest: string): string =>
    join(directory, 'docker/registry/v2/blobs/sha256', digest.slice(7, 9), digest.slice(7), 'data');
  const loseAll = (): Promise<void> => rm(join(directory, 'docker'), { recursive: true });
  return { port, stop, fileOf, loseAll };
}

type Watch = ((way: 'up' | 'down', piece: Buffer) => unknown) | null;

/** Passes TCP on and counts it. `watch` sees each piece first, may keep it waiting, and may cut the line instead. */
export async function startRelay(scope: Scope, to: number) {
  const sockets = new Set<Socket>();
  const relay = {
    port: 0,
    bytes: { up: 0, down: 0 },
    isCut: false,
    watch: null as Watch,
    cut(): void {
      [relay.isCut, relay.watch] = [true, null];
      for (const socket of sockets) socket.destroy();
    },
    /** Whole again, with the counts at zero. */
    reset(watch: Watch = null): void {
      Object.assign(relay, { isCut: false, bytes: { up: 0, down: 0 }, watch });
    },
  };
  async function pass(way: 'up' | 'down', from: Socket, onto: Socket): Promise<void> {
    sockets.add(from);
    from.on('error', () => {});
    try {
      for await (const piece of from.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        await relay.watch?.(way, piece);
        if (relay.isCut) return;
        relay.bytes[way] += piece.length;
        await new Promise((resolve) => onto.write(piece, resolve));
      }
      onto.end();
    } catch {
      onto.destroy();
    } finally {
      sockets.delete(from);
    }
  }
  const server = createServer((client) => {
    if (relay.isCut) return void client.destroy();
    const registry = connect(to, '127.0.0.1');
    void Promise.all([pass('up', client, registry), pass('down', registry, client)]);
  });
  relay.port = await listening(server);
  scope.after(async () => {
    relay.cut();
    server.close();
  });
  return relay;
}

import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { delimiter, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { S3Bucket } from '../bucket.ts';
import { type BucketKey, credentialsText } from '../credentials.ts';
import type { BucketSettings } from '../settings.ts';

/** Where `npm run verify` and `npm run proof` install the two programs. */
const INSTALLED = join(import.meta.dirname, '../../../../../node_modules/.cache/region-tools/bin');
const PLACES = [process.env['IDUNN_REGION_TOOLS'] ?? [], INSTALLED, process.env['PATH']?.split(delimiter) ?? []].flat();
const find = (name: string): string => PLACES.map((place) => join(place, name)).find((file) => existsSync(file)) ?? '';
const missing = (name: string): string =>
  `${name} is not on PATH or in IDUNN_REGION_TOOLS, and micromamba brought none`;

/** Paths; empty where the program is missing. */
export const MINIO = find('minio');
/** Only for a figure of the proof `copy-true`. */
export const LITESTREAM = find('litestream');

/** The reason to skip, or `false`. */
export const NO_MINIO = MINIO === '' && missing('minio');
/** The same for what needs both programs. */
export const NO_LITESTREAM = NO_MINIO || (LITESTREAM === '' && missing('litestream'));

const START_LIMIT_MS = 60_000;

export interface MinioOptions {
  /** 127.0.0.1 otherwise. */
  readonly address?: string;
  readonly port?: number;
  /** Words before the program, such as `nsenter` into a network of its own. They must `exec` it. */
  readonly within?: readonly string[];
  /** The signing region that it insists on; it takes any otherwise. */
  readonly region?: string;
}

/** A real MinIO with one empty bucket. */
export interface Minio {
  readonly endpoint: string;
  readonly port: number;
  /** The bucket's URL, as a user gives it. Append `/NAME` for a prefix. */
  readonly url: string;
  readonly key: BucketKey;
  /** Holds `key`, with mode 600. */
  readonly credentialsFile: string;
  readonly settings: BucketSettings;
  /** The driver over the bucket, or over a prefix of it. It is closed with the test. */
  bucket(prefix?: string): Promise<S3Bucket>;
  /** Kills it. `start` brings it back with its data, at the same address. */
  stop(): Promise<void>;
  start(): Promise<void>;
  pid(): number;
}

export async function startMinio(
  t: { after(end: () => Promise<void>): void },
  options: MinioOptions = {},
): Promise<Minio> {
  const { address = '127.0.0.1', within = [] } = options;
  const work = await mkdtemp('/tmp/minio-');
  const buckets: S3Bucket[] = [];
  const children: ChildProcess[] = [];
  const running = () => children.filter((child) => child.exitCode === null && child.signalCode === null);
  const stop = async (): Promise<void> => {
    await Promise.all(running().map(async (child) => child.kill('SIGKILL') && once(child, 'exit')));
  };
  t.after(async () => {
    for (const bucket of buckets) bucket.close();
    await stop();
    await rm(work, { recursive: true, force: true });
  });
  // A directory that is there at its start is a bucket.
  await mkdir(join(work, 'data/idunn'), { recursive: true });
  const key = { accessKeyId: 'idunn-test', secretAccessKey: randomBytes(20).toString('hex') };
  const credentialsFile = join(work, 'credentials');
  await writeFile(credentialsFile, credentialsText(key), { mode: 0o600 });
  const port = options.port ?? (await freePort());
  const endpoint = `http://${address}:${port}`;
  const env = {
    PATH: process.env['PATH'],
    HOME: work,
    MINIO_ROOT_USER: key.accessKeyId,
    MINIO_ROOT_PASSWORD: key.secretAccessKey,
    MINIO_SITE_REGION: options.region,
    // It asks nobody, and listens nowhere else.
    MINIO_UPDATE: 'off',
    MINIO_BROWSER: 'off',
    MINIO_CALLHOME_ENABLE: 'off',
    // Otherwise it reserves a gigabyte of buffers.
    MINIO_CI_CD: 'on',
  };
  const start = async (): Promise<void> => {
    const [program, ...words] = [...within, MINIO, 'server', '--address', `${address}:${port}`, join(work, 'data')];
    let log = '';
    const child = spawn(program ?? MINIO, words, { env, stdio: ['ignore', 'pipe', 'pipe'] });
    children.push(child);
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (log += chunk.toString()));
    const deadline = performance.now() + START_LIMIT_MS;
    // It prints its address when it serves.
    while (!/^API: /m.test(log)) {
      if (running().length === 0 || performance.now() > deadline) throw new Error(`MinIO did not start:\n${log}`);
      await pause(25);
    }
  };
  await start();
  const settings = { url: `${endpoint}/idunn`, credentials: { file: credentialsFile } };
  return {
    endpoint,
    port,
    url: settings.url,
    key,
    credentialsFile,
    settings,
    async bucket(prefix = '') {
      const { createBucket } = await import('../bucket.ts');
      const made = await createBucket({ url: `${settings.url}/${prefix}`, credentials: key });
      if (!made.ok) throw new Error(made.refusal.reason);
      buckets.push(made.value);
      return made.value;
    },
    stop,
    start,
    pid: () => children.at(-1)?.pid ?? 0,
  };
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

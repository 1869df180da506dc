// Carries backups between this machine and the server, over the bridge.
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { rename, rm, stat } from 'node:fs/promises';
import { basename, posix, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { type Answer, answered, declined } from '@idunn/client';
import type { Context } from '../context.ts';
import { bytes } from '../render/format.ts';
import { printLines } from '../render/print.ts';
import { jsonOf } from './greeting.ts';
import { remoteRefusal } from './no-greeting.ts';
import type { SshTunnel } from './tunnel.ts';

const filesUrl = (query: Record<string, string>): string => `/files?${new URLSearchParams(query).toString()}`;

const transferLost = ({ name }: SshTunnel): Answer<never> => ({
  ok: false,
  refusal: { ...remoteRefusal('host-lost', `the transfer with ${name} broke off`), remedy: 'Run the command again.' },
});

async function request(server: SshTunnel, method: string, path: string, body?: Readable): Promise<Answer<string>> {
  const opened = await server.open(method, path);
  if (!opened.ok) return opened;
  // Destroy the stream on a read error, so that the file does not arrive truncated.
  if (body === undefined) opened.value.end();
  else body.on('error', (error) => opened.value.destroy(error)).pipe(opened.value);
  const answer = jsonOf(await text(opened.value).catch(() => '')) as Answer<string> | undefined;
  body?.destroy();
  return answer ?? transferLost(server);
}

/** Makes a temporary directory on the server, if it has room for `sizeBytes`. */
export const temporaryDirectory = (server: SshTunnel, sizeBytes = 0): Promise<Answer<string>> =>
  request(server, 'POST', filesUrl({ bytes: String(sizeBytes) }));

export const discard = (server: SshTunnel, directory: string): Promise<unknown> =>
  request(server, 'DELETE', filesUrl({ path: directory }));

/** A file that the daemon can read. Only a temporary copy on the server has `upload` and `discard`. */
export interface DaemonFile {
  readonly path: string;
  /** Uploads another file to a path in the copy's directory. */
  upload?(source: string, path: string): Promise<Answer<unknown>>;
  discard?(): Promise<unknown>;
}

/**
 * Returns the context for a command that may download to `to` or upload `from`. A transfer in a region needs a
 * connection to the member that runs the service.
 */
export async function forTransfer(
  context: Context,
  target: string,
  { to, from }: Readonly<{ to?: string | undefined; from?: string | true | undefined }>,
): Promise<Answer<Context>> {
  const uploads = typeof from === 'string' && existsSync(resolve(context.environment.directory, from));
  if (context.server === undefined || (to === undefined && !uploads)) return answered(context);
  const { reachHome } = await import('./service-home.ts');
  return reachHome(context, target);
}

/** Refuses an upload for a service on an agent, which could not read a file on the daemon's machine. */
async function whyNoUpload({ client }: Context, target: string, file: string): Promise<Answer<never> | null> {
  const status = await client.status(target);
  const machine = status.ok ? status.value.targets.find((entry) => entry.target === target)?.machine : undefined;
  if (!machine || machine.cluster !== undefined) return null;
  const listed = await client.backups(target);
  const remotePath = posix.join(listed.ok ? listed.value.directory : 'DIRECTORY', basename(file));
  const reason = `${file} is on this computer, and ${target} reads its backups on ${machine.name}`;
  return declined(
    'files-unusable',
    reason,
    `Copy it to ${machine.name}:${remotePath} with scp, and name that path instead.`,
  );
}

/**
 * Makes a file readable for the daemon. If the daemon is remote and the file exists here, uploads it. Any other path is
 * taken to be on the service's machine.
 */
export async function forDaemon(context: Context, target: string, file: string): Promise<Answer<DaemonFile>> {
  const { server, environment, json } = context;
  const localFile = server === undefined ? null : await stat(file).catch(() => null);
  if (server === undefined || !localFile?.isFile()) return answered({ path: file });
  const why = await whyNoUpload(context, target, file);
  if (why !== null) return why;

  const directory = await temporaryDirectory(server, localFile.size);
  if (!directory.ok) return directory;
  const upload = async (source: string, path: string): Promise<Answer<unknown>> => {
    if (!json) printLines(environment.err, [`Uploading ${source} (${bytes((await stat(source)).size)})…`]);
    return request(server, 'PUT', filesUrl({ path }), createReadStream(source));
  };
  const copy = {
    path: posix.join(directory.value, basename(file)),
    upload,
    discard: () => discard(server, directory.value),
  };
  const sent = await upload(file, copy.path);
  if (!sent.ok) await copy.discard();
  return sent.ok ? answered(copy) : sent;
}

/** Downloads a temporary file of the server. `to` appears only once it is whole. */
export async function download(server: SshTunnel, path: string, sizeBytes: number, to: string): Promise<Answer<null>> {
  const opened = await server.open('GET', filesUrl({ path }));
  if (!opened.ok) return opened;
  const draft = `${to}.${process.pid}.part`;
  try {
    await pipeline(opened.value, createWriteStream(draft, { flags: 'wx', mode: 0o600, flush: true }));
    if ((await stat(draft)).size !== sizeBytes) return transferLost(server);
    await rename(draft, to);
    return answered(null);
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) throw error;
    return transferLost(server);
  } finally {
    await rm(draft, { force: true });
  }
}

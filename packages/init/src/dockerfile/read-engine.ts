import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { engineSocket } from '@idunn/kernel/dockerfile';
import { readTextFile } from '@idunn/kernel/text';
import { parse, TomlError } from 'smol-toml';
import { IMAGE_FILES } from '../declared/files.ts';
import type { Facts } from '../facts.ts';

const ANSWER_MS = 5_000;

/** Asks the fleet's container engine, if the repository has files that need one. */
export async function readEngine(
  { tracked, compose }: Pick<Facts, 'tracked' | 'compose'>,
  fleet: string | null,
  variable: (name: string) => string | undefined,
): Promise<Pick<Facts, 'engine'>> {
  if (compose === undefined && !tracked.some((path) => IMAGE_FILES.test(path))) return {};
  const settings = fleet === null ? {} : await readSettings(join(fleet, 'fleet.toml'));
  const { socket: named } = (settings['containers'] ?? {}) as { readonly socket?: unknown };
  const socket = engineSocket(typeof named === 'string' ? named : undefined, variable('XDG_RUNTIME_DIR'));
  const ping = (await ask(socket, '/_ping'))?.resume();
  if (ping?.statusCode !== 200) return { engine: { socket, answers: false } };
  // Under Podman, Idunn gives each service a range of ids itself.
  const mapsIds = 'libpod-api-version' in ping.headers || (await dockerMapsIds(socket));
  return { engine: { socket, answers: true, ...(mapsIds !== undefined && { mapsIds }) } };
}

const ask = (socketPath: string, path: string): Promise<IncomingMessage | null> =>
  new Promise((resolve) => {
    const options = { socketPath, path, agent: false, signal: AbortSignal.timeout(ANSWER_MS) };
    get(options, resolve).on('error', () => resolve(null));
  });

async function dockerMapsIds(socket: string): Promise<boolean | undefined> {
  const answer = await ask(socket, '/info');
  const info = (answer && (await json(answer).catch(() => null))) as { SecurityOptions?: readonly string[] } | null;
  return info?.SecurityOptions?.some((option) => option === 'name=userns' || option === 'name=rootless');
}

/** Empty if the file is missing or invalid. The daemon reports that. */
async function readSettings(file: string): Promise<Readonly<Record<string, unknown>>> {
  const read = await readTextFile(file);
  try {
    return read === null || 'fault' in read ? {} : parse(read.text);
  } catch (error) {
    if (error instanceof TomlError) return {};
    throw error;
  }
}

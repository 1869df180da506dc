import { request } from 'node:http';
import { join } from 'node:path';
import { engineSocket } from '@idunn/kernel/dockerfile';
import { readTextFile } from '@idunn/kernel/text';
import { parse, TomlError } from 'smol-toml';
import { IMAGE_FILES } from '../declared/files.ts';
import type { Facts } from '../facts.ts';

const ANSWER_MS = 5_000;

/** Pings the fleet's container engine, if the repository has files that need one. */
export async function readEngine(
  { tracked, compose }: Pick<Facts, 'tracked' | 'compose'>,
  fleet: string | null,
  variable: (name: string) => string | undefined,
): Promise<Pick<Facts, 'engine'>> {
  if (compose === undefined && !tracked.some((path) => IMAGE_FILES.test(path))) return {};
  const settings = fleet === null ? {} : await readSettings(join(fleet, 'fleet.toml'));
  const { socket: named } = (settings['containers'] ?? {}) as { readonly socket?: unknown };
  const socket = engineSocket(typeof named === 'string' ? named : undefined, variable('XDG_RUNTIME_DIR'));
  const answers = await new Promise<boolean>((resolve) => {
    request({ socketPath: socket, path: '/_ping', agent: false, signal: AbortSignal.timeout(ANSWER_MS) })
      .on('response', (answer) => resolve(answer.resume().statusCode === 200))
      .on('error', () => resolve(false))
      .end();
  });
  return { engine: { socket, answers } };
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

import { readFile } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { tomlOrEmpty, valueAt } from '@idunn/config/toml';
import { engineSocket } from '@idunn/kernel/dockerfile';
import { readTextFile } from '@idunn/kernel/text';
import { IMAGE_FILES } from '../declared/files.ts';
import type { Facts } from '../facts.ts';

const ANSWER_MS = 5_000;
const ALL_IDS = String(2 ** 32 - 1);

/**
 * Checks whether Docker or Podman answers, and whether it maps user ids. Does nothing if the repository has no files
 * for containers.
 */
export async function readEngine(
  { tracked, compose }: Pick<Facts, 'tracked' | 'compose'>,
  fleet: string | null,
  variable: (name: string) => string | undefined,
): Promise<Pick<Facts, 'engine'>> {
  if (compose === undefined && !tracked.some((path) => IMAGE_FILES.test(path))) return {};
  const file = fleet === null ? null : await readTextFile(join(fleet, 'fleet.toml'));
  // An invalid fleet.toml is read as empty, because the daemon reports the error.
  const configured = valueAt(tomlOrEmpty(file && 'text' in file ? file.text : ''), ['containers', 'socket']);
  const socket = engineSocket(typeof configured === 'string' ? configured : undefined, variable('XDG_RUNTIME_DIR'));
  const ping = (await httpGet(socket, '/_ping'))?.resume();
  if (ping?.statusCode !== 200) return { engine: { socket, answers: false } };
  const mapsIds = mapsIdsOf(await readInfo(socket), await ownIds());
  return { engine: { socket, answers: true, ...(mapsIds !== undefined && { mapsIds }) } };
}

const httpGet = (socketPath: string, path: string): Promise<IncomingMessage | null> =>
  new Promise((resolve) => {
    const options = { socketPath, path, agent: false, signal: AbortSignal.timeout(ANSWER_MS) };
    get(options, resolve).on('error', () => resolve(null));
  });

interface EngineInfo {
  readonly SecurityOptions?: readonly string[] | null;
  /** Only Podman has these two. */
  readonly Rootless?: boolean;
  readonly BuildahVersion?: string;
}

async function readInfo(socket: string): Promise<EngineInfo | null> {
  const answer = await httpGet(socket, '/info');
  const info = answer && (await json(answer).catch(() => null));
  return answer?.statusCode === 200 ? (info as EngineInfo | null) : null;
}

/** How many user ids this process may assign to containers. A machine that is itself a container has only some. */
type OwnIds = 'none' | 'some' | 'all';

async function ownIds(): Promise<OwnIds> {
  if (process.geteuid?.() !== 0) return 'none';
  return (await readFile('/proc/self/uid_map', 'utf8').catch(() => '')).includes(ALL_IDS) ? 'all' : 'some';
}

/** Whether a container's root is mapped to an ordinary user of the machine. `undefined` if only the daemon can tell. */
export function mapsIdsOf(info: EngineInfo | null, ids: OwnIds): boolean | undefined {
  if (info?.Rootless || info?.SecurityOptions?.includes('name=rootless')) return true;
  if (info === null || ids === 'none') return undefined;
  // Under Podman, Idunn gives each service a range of ids itself.
  if (info.BuildahVersion !== undefined) return ids === 'all' || undefined;
  return info.SecurityOptions?.includes('name=userns') ?? false;
}

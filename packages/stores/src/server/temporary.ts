import { spawn } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { addAbortListener } from 'node:events';
import { existsSync } from 'node:fs';
import { rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { freeBytesAt, Turns } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { copyTree } from '@idunn/kernel/programs';
import { giveTo, letPass } from '@idunn/system';
import { makeDirectory, namesIn } from '@idunn/system/files';
import { killServer } from '@idunn/system/sandbox/server';
import { type RunsAs, SETPRIV, userWords } from '@idunn/system/user/setpriv';

/** Both directories are deleted when the daemon starts. Any user must be able to pass through their parents. */
interface ServerDirectories {
  /** The directory for the servers' data, which must be on a disk. */
  readonly data: string;
  /** The directory for the sockets. Its path must be short, because that of a socket may have only 107 bytes. */
  readonly sockets: string;
}

const OUTPUT_CHARACTERS = 2_000;

export const rootBecomes = (id: number): RunsAs | null =>
  process.geteuid?.() === 0 ? { uid: id, gid: id, stateGid: null } : null;

/**
 * The user of a root daemon's temporary servers. Distributions leave this id unassigned, so no other program can read
 * a copy. The account `postgres` would be a superuser of the machine's own server (P5).
 */
export const serverUser = (): RunsAs | null => rootBecomes(65_521);

/** Where temporary servers live. They die with the daemon, and the next daemon deletes their files. */
export class ServerPlaces {
  readonly #directories: ServerDirectories;
  readonly #swept: Promise<unknown>;
  readonly #turns = new Turns();

  constructor(directories: ServerDirectories) {
    this.#directories = directories;
    // The templates go too: they are never synced, so a power cut may have damaged them.
    // A server that is still ending deletes its lock files, which can fail the first try.
    const sweep = (root: string): Promise<void> => removeTree(root).catch(() => removeTree(root));
    this.#swept = Promise.allSettled([sweep(directories.data), sweep(directories.sockets)]);
  }

  async freeBytes(): Promise<number> {
    await this.#makeRoots();
    return freeBytesAt(this.#directories.data);
  }

  /** Makes one server's directories, which `undo` deletes. `scratch` is Idunn's, and the others are the server's. */
  async place(undo: AsyncDisposableStack, templateIn: (root: string) => Promise<string>) {
    await this.#makeRoots();
    const roots = this.#directories;
    const id = randomBytes(4).toString('hex');
    const user = serverUser();
    const data = join(roots.data, id);
    const scratch = join(roots.data, `${id}-files`);
    const sockets = join(roots.sockets, id);
    for (const directory of [data, scratch, sockets]) undo.defer(() => removeTree(directory));
    for (const directory of [scratch, sockets]) await makeDirectory(directory);
    if (user !== null) await giveTo(sockets, user);
    await this.#turns.take('template', async () => copyTree(await templateIn(roots.data), data));
    return { data, scratch, sockets };
  }

  async #makeRoots(): Promise<void> {
    await this.#swept;
    for (const root of [this.#directories.data, this.#directories.sockets]) {
      await makeDirectory(root);
      await letPass(root);
    }
  }
}

/**
 * Returns the data directory of an empty server, which is ten times quicker to copy than to create. `root` keeps one
 * for each name, until its program changes. Calls must not overlap.
 */
export async function keptTemplate(
  root: string,
  name: string,
  program: string,
  create: (draft: string, data: string) => Promise<void>,
): Promise<string> {
  const { ino, size, mtimeMs } = await stat(program);
  const prefix = `template-${name}-`;
  const template = join(root, `${prefix}${ino}-${size}-${Math.floor(mtimeMs)}`);
  if (existsSync(template)) return template;
  for (const old of await namesIn(root)) if (old.startsWith(prefix)) await removeTree(join(root, old));
  const draft = join(root, randomUUID());
  const owner = serverUser();
  try {
    await makeDirectory(draft);
    await create(draft, join(draft, 'data'));
    if (owner !== null) await giveTo(draft, owner);
    await rename(join(draft, 'data'), template);
    return template;
  } finally {
    await removeTree(draft);
  }
}

interface Launching {
  readonly readyAt: string;
  /** Where the server writes its log. The default is the error output. */
  readonly logsTo?: 'stdout';
  readonly endedBy: 'QUIT' | 'KILL';
  readonly sandbox: readonly string[];
}

/** Starts a server as `serverUser`. It is ready once its log has `readyAt`. */
export function launchServer(
  argv: readonly string[],
  { readyAt, logsTo, endedBy, sandbox }: Launching,
  signal: AbortSignal,
): AsyncDisposable & { readonly ready: Promise<void> } {
  const [first = '', ...words] = [...sandbox, SETPRIV, `--pdeathsig=${endedBy}`, ...userWords(serverUser()).slice(1)];
  signal.throwIfAborted();
  const child = spawn(first, [...words, ...argv], {
    cwd: '/',
    env: { LC_ALL: 'C' },
    stdio: ['ignore', logsTo === 'stdout' ? 'pipe' : 'ignore', 'pipe'],
    detached: sandbox.length > 0,
  });
  // A sandbox ends with all its processes and their shared memory, so there the server need not clean up.
  const end = (): void => (sandbox.length > 0 ? killServer(child) : void child.kill(`SIG${endedBy}`));
  const listener = addAbortListener(signal, end);
  backgroundWork.getStore()?.addChild(child);
  const closed = new Promise((resolve) => child.once('close', resolve));
  const ready = new Promise<void>((resolve, reject) => {
    let output = '';
    const read = (chunk: Buffer): void => {
      output = `${output.slice(-OUTPUT_CHARACTERS)}${chunk.toString()}`;
      if (output.includes(readyAt)) resolve();
    };
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', read);
    child.on('error', reject);
    child.once('close', () =>
      reject(signal.aborted ? signal.reason : new Error(`the temporary server did not start: ${output.trim()}`)),
    );
  });
  return {
    ready,
    async [Symbol.asyncDispose]() {
      listener[Symbol.dispose]();
      end();
      await closed;
    },
  };
}

import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { dirname } from 'node:path';
import { PassThrough, pipeline, Readable, type Writable } from 'node:stream';
import { killGroup, ON_WINDOWS, OWN_GROUP, windowsDirectory } from '@idunn/kernel';
import { GIT_ENVIRONMENT, gitArguments, settingVariables, type Transport } from './command.ts';
import { type Opening, openingWords, type Way } from './opening.ts';
import type { Reader } from './reader.ts';

/** Standard error is kept for people; more than this is cut. */
const STDERR_LIMIT_BYTES = 16_384;

export interface GitCall {
  /** Another program that the reader runs in place of git, absolute. */
  readonly program?: string;
  readonly directory: string | null;
  readonly transport?: Transport;
  /** To the origin; left out where git reads an object cache alone. */
  readonly way?: Way;
  readonly words: readonly string[];
  /** Lines or bytes for standard input. */
  readonly input?: Iterable<string> | AsyncIterable<string | Buffer>;
  readonly signal: AbortSignal;
}

export interface GitAnswer {
  /** `null` when git was killed or could not be started. */
  readonly exit: number | null;
  readonly stdout: Buffer;
  readonly stderr: string;
}

export class GitOutputTooLarge extends Error {
  constructor(words: readonly string[], limitBytes: number) {
    super(`git ${words[0]} wrote more than ${limitBytes} bytes`);
    this.name = 'GitOutputTooLarge';
  }
}

/** What a git that talks to one server has beside its words. Its other calls have none of it. */
export interface GitConnection {
  /** Given in the environment: every user can read a program's words. */
  readonly settings?: Readonly<Record<string, string>>;
  readonly environment?: Readonly<Record<string, string>>;
  /** It starts there, even where it could not get there by the path. */
  readonly directory?: string;
  /** Taken out of what git and the server say (F30). */
  readonly hidden?: readonly string[];
}

export interface GitProgram {
  /** Absolute. */
  readonly program: string;
  /** A PEM file that https origins are trusted by in place of the system's. */
  readonly certificates: string | null;
  readonly reader: Reader;
  /** Absolute path of `bwrap`; `null` where it is not installed. */
  readonly bubblewrap: string | null;
  /** The way to the object caches, where the reader does not get there by itself. */
  readonly opening: Opening | null;
  /** The configuration that git has for a trusted origin. */
  readonly trusting: string;
  readonly connection?: GitConnection;
}

/** Runs git by argv and hands its output over as it comes. An abort kills the whole process group. */
export class Git {
  readonly #program: GitProgram;
  constructor(program: GitProgram) {
    this.#program = program;
  }

  get reader(): Reader {
    return this.#program.reader;
  }

  /** Whether a way that is closed to the reader could be opened. */
  get opens(): boolean {
    return this.#program.bubblewrap !== null;
  }

  /** The same one, with nothing opened to it. */
  get alone(): Git {
    return new Git({ ...this.#program, opening: null });
  }

  /** The same one, for one server. */
  connected(connection: GitConnection): Git {
    return new Git({ ...this.#program, connection });
  }

  /** Runs to the end and keeps the output, up to the limit. */
  async run(call: GitCall, limitBytes: number): Promise<GitAnswer> {
    const chunks: Buffer[] = [];
    let bytes = 0;
    const { exit, stderr } = await this.stream(call, async (stdout) => {
      for await (const chunk of stdout) {
        bytes += chunk.length;
        if (bytes > limitBytes) throw new GitOutputTooLarge(call.words, limitBytes);
        chunks.push(chunk);
      }
    });
    return { exit, stdout: Buffer.concat(chunks), stderr };
  }

  /** Runs `read` over the output; when it throws, git is killed and the error comes out here. */
  async stream(
    call: GitCall,
    read: (stdout: AsyncIterable<Buffer>) => Promise<void>,
  ): Promise<Omit<GitAnswer, 'stdout'>> {
    const child = this.#start(call);
    const kill = (): void => {
      // Only while git itself has not been reaped does its number surely name its group (F12).
      if (child.exitCode === null && child.signalCode === null) killGroup(child);
    };
    // Taken up at once: when a child ends before anybody reads, Node lets its unread output flow away.
    const stdout = child.stdout.pipe(new PassThrough());
    const ended = new Promise<number | null>((resolve) => {
      child.once('close', resolve);
      child.once('error', () => resolve(null));
    });
    let stderr = '';
    child.on('error', (error) => {
      stderr += error.message;
    });
    child.stderr.on('data', (chunk: Buffer) => {
      if (stderr.length < STDERR_LIMIT_BYTES) stderr += chunk.toString('utf8');
    });
    call.signal.addEventListener('abort', kill, { once: true });
    if (call.signal.aborted) kill();
    try {
      await read(stdout as AsyncIterable<Buffer>);
    } catch (error) {
      kill();
      if (!call.signal.aborted) throw error;
    } finally {
      // Whatever the reader left unread must not keep git, or the wait for it, alive.
      child.stdout.destroy();
      await ended;
      call.signal.removeEventListener('abort', kill);
    }
    for (const secret of this.#program.connection?.hidden ?? []) stderr = stderr.replaceAll(secret, '[redacted]');
    return { exit: await ended, stderr: stderr.trim() };
  }

  #start(call: GitCall): ChildProcessByStdio<Writable, Readable, Readable> {
    const { directory, transport = null, way, words, input } = call;
    const { program, certificates, trusting } = this.#program;
    const {
      settings,
      environment,
      directory: cwd = ON_WINDOWS ? windowsDirectory() : '/',
    } = (transport === null ? null : this.#program.connection) ?? {};
    const first =
      call.program === undefined ? [program, ...gitArguments(directory, transport, certificates)] : [call.program];
    const { argv, as } = this.#asReader([...first, ...words], way, cwd);
    const child = spawn(argv[0] ?? program, argv.slice(1), {
      // Node goes there before it becomes the reader.
      cwd,
      env: {
        ...GIT_ENVIRONMENT,
        // Git's helpers lie beside it, and in no directory of Windows.
        ...(ON_WINDOWS ? { PATH: `${dirname(program)};${GIT_ENVIRONMENT['PATH']}` } : {}),
        ...(way?.trusted === true ? { GIT_CONFIG_GLOBAL: trusting } : {}),
        ...(settings === undefined ? {} : settingVariables(settings)),
        ...environment,
      },
      ...as,
      ...OWN_GROUP,
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    // A git that ends early closes its input; its exit status says why.
    child.stdin.on('error', () => undefined);
    // A file that is its input is closed when git ends, and git's input when the file cannot be read.
    pipeline(Readable.from(input ?? []), child.stdin, () => undefined);
    return child;
  }

  #asReader(called: readonly string[], way: Way | undefined, cwd: string): { argv: readonly string[]; as: SpawnAs } {
    const { bubblewrap, reader } = this.#program;
    if (reader.account === null) return { argv: called, as: {} };
    const openings = [this.#program.opening, way?.opening ?? null].filter((opening) => opening !== null);
    const covering = openings.find(({ closed }) => cwd.startsWith(`${closed}/`));
    if (covering !== undefined) openings.push({ closed: covering.closed, shown: cwd, writable: false });
    if (bubblewrap !== null && openings.length > 0) {
      return { argv: [...openingWords(bubblewrap, openings, reader.account), ...called], as: {} };
    }
    const { uid, gid } = reader.account;
    // Node gives up every further group of root's with these.
    return { argv: called, as: { uid, gid } };
  }
}

type SpawnAs = { readonly uid?: number; readonly gid?: number };

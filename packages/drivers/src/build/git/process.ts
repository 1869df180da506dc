import { type ChildProcessByStdio } from 'node:child_process';
import { dirname } from 'node:path';
import { PassThrough, pipeline, Readable, type Writable } from 'node:stream';
import { killGroup, ON_WINDOWS, OWN_GROUP, windowsDirectory } from '@idunn/kernel';
import { spawnWithoutFork } from '@idunn/kernel/spawn';
import { GIT_ENVIRONMENT, gitArguments, settingVariables, type Transport } from './command.ts';
import { type Opening, openingWords, type Way } from './opening.ts';
import type { Reader } from './reader.ts';

/** Maximum size of the standard error that is kept for messages. */
const STDERR_LIMIT_BYTES = 16_384;

export interface GitCall {
  /** The absolute path of another program to run as the reader, instead of git. */
  readonly program?: string;
  readonly directory: string | null;
  readonly transport?: Transport;
  /** How to reach the origin. Omitted if git reads only an object cache. */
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

/** Extra settings for git calls that contact one server. Other calls do not get them. */
export interface GitConnection {
  /** Passed in the environment, because every user can read a program's arguments. */
  readonly settings?: Readonly<Record<string, string>>;
  readonly environment?: Readonly<Record<string, string>>;
  /** The working directory. Git starts there even if the reader could not reach it by path. */
  readonly directory?: string;
  /** Secrets to redact from the output of git and the server (F30). */
  readonly hidden?: readonly string[];
}

export interface GitProgram {
  /** The absolute path of git. */
  readonly program: string;
  /** A PEM file of certificates to trust for https origins, instead of the system's. */
  readonly certificates: string | null;
  readonly reader: Reader;
  /** Absolute path of `bwrap`; `null` if it is not installed. */
  readonly bubblewrap: string | null;
  /** Exposes the object caches if the reader cannot reach them directly. */
  readonly opening: Opening | null;
  /** The git configuration file used for a trusted origin. */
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

  /** Whether a sandbox is available to open paths that the reader cannot enter. */
  get opens(): boolean {
    return this.#program.bubblewrap !== null;
  }

  /** A copy of this git without any opening. */
  get alone(): Git {
    return new Git({ ...this.#program, opening: null });
  }

  /** A copy of this git with the settings for one server. */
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

  /** Runs `read` on the output. If `read` throws, git is killed and the error is rethrown. */
  async stream(
    call: GitCall,
    read: (stdout: AsyncIterable<Buffer>) => Promise<void>,
  ): Promise<Omit<GitAnswer, 'stdout'>> {
    const child = this.#start(call);
    const kill = (): void => {
      // Git's pid reliably identifies its process group only until git is reaped (F12).
      if (child.exitCode === null && child.signalCode === null) killGroup(child);
    };
    // Pipe immediately, because Node discards unread output when a child exits before anything reads it.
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
    const child = spawnWithoutFork(argv[0] ?? program, argv.slice(1), {
      // Node changes directory before it switches to the user that runs Git.
      cwd,
      env: {
        ...GIT_ENVIRONMENT,
        // Git's helpers are in its own directory, not in a Windows system directory.
        ...(ON_WINDOWS ? { PATH: `${dirname(program)};${GIT_ENVIRONMENT['PATH']}` } : {}),
        ...(way?.trusted === true ? { GIT_CONFIG_GLOBAL: trusting } : {}),
        ...(settings === undefined ? {} : settingVariables(settings)),
        ...environment,
      },
      ...as,
      ...OWN_GROUP,
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    // Ignore write errors. A git that ends early closes its input, and its exit status gives the cause.
    child.stdin.on('error', () => undefined);
    // `pipeline` closes an input file when git exits, and closes git's input if the file cannot be read.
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
    // Setting these also makes Node drop root's supplementary groups.
    return { argv: called, as: { uid, gid } };
  }
}

type SpawnAs = { readonly uid?: number; readonly gid?: number };

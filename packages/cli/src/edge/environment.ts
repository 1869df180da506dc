import { randomBytes } from 'node:crypto';
import { homedir } from 'node:os';
import { createInterface } from 'node:readline/promises';
import type { Answer, UnpreparedMachine } from '@idunn/client';
import type { InstallEnvironment } from '@idunn/install/system';
import { ownUser } from '@idunn/kernel';
import type { WorkTree } from '../init/work-tree.ts';
import type { HiddenPrompt } from './secret-input.ts';

/** An output stream, and what it can display. */
export interface TextOutput {
  write(text: string): void;
  readonly terminal: boolean;
  readonly columns: number;
  readonly rows?: number | undefined;
}

/** The laptop that started a command on this server through `--host`. */
export interface RemoteCaller {
  /** Makes the laptop ask its user, and then grant the machine's missing powers over the laptop's own ssh. */
  readonly grant?: (machine: UnpreparedMachine) => Promise<Answer<null>>;
  /** The start of a command line that reaches this fleet from the laptop. */
  readonly idunn: string;
  /** The fleet's directory on this server. `null` if there is no fleet yet, and none is named. */
  readonly fleet: string | null;
  readonly workTree?: WorkTree;
  /** Secret input that the laptop has read for the command. It must never appear on a command line. */
  readonly secrets?: string | undefined;
}

/** Everything that the command touches besides files and the daemon. Tests supply their own. */
export interface Environment extends InstallEnvironment {
  /** The arguments after the program's name. */
  readonly argv: readonly string[];
  /**
   * Set once the command line is parsed. `service` is the service that it names. `meant` says what to type instead if
   * that word was meant as a verb.
   */
  readonly named?: { readonly service: string | undefined; readonly meant: string | undefined };
  /** Fleets run only on Linux. Anywhere else the command reaches a server by `--host`. */
  readonly isLinux: boolean;
  readonly caller?: RemoteCaller;
  /** Runs another command line in this process, as the bridge does for a laptop. Returns the exit code. */
  readonly runCommand?: (environment: Environment) => Promise<number>;
  readonly out: TextOutput;
  readonly err: TextOutput;
  /** Calls `fire` repeatedly until the returned function is called. */
  every(intervalMs: number, fire: () => void): () => void;
  /** Exits as if from an unhandled interrupt. */
  endInterrupted(): void;
  /** True if standard input is no terminal, as in a script. */
  isUnattended?(): boolean;
  /** Prompts the user. Returns `null` if there is no terminal, or after Ctrl-C. */
  ask(question: string): Promise<string | null>;
  /**
   * Reads standard input up to just past the limit. On a terminal, prompts without echo. Returns `null` if the user
   * cancels.
   */
  secretInput?(prompt: HiddenPrompt, limitBytes: number): Promise<Buffer | null>;
}

export const sinkOf = (
  stream: Pick<NodeJS.WriteStream, 'write' | 'isTTY' | 'columns'> & { readonly rows?: number },
): TextOutput => ({
  write: (text) => void stream.write(text),
  get terminal() {
    return stream.isTTY;
  },
  get columns() {
    // A terminal created in CI, by ssh -tt or docker run -t, has no columns.
    return stream.columns || 120;
  },
  get rows() {
    return stream.rows === 0 ? undefined : stream.rows;
  },
});

/** Exits if the working directory is gone, because the command could then pick the wrong fleet or service. */
function workingDirectory(): string {
  try {
    return process.cwd();
  } catch {
    process.stderr.write('error: the current directory no longer exists. Change to another with cd, and try again.\n');
    return process.exit(1);
  }
}

/** The environment of the real process. */
export function processEnvironment(): Environment {
  // If the reader closes the pipe (`idunn history | head`), exit without a stack trace.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(0);
    throw error;
  });
  return {
    argv: process.argv.slice(2),
    directory: workingDirectory(),
    home: homedir(),
    user: ownUser(),
    root: process.geteuid?.() === 0,
    isLinux: process.platform === 'linux',
    variable: (name) => process.env[name],
    out: sinkOf(process.stdout),
    err: sinkOf(process.stderr),
    nowMs: () => Date.now(),
    every: (intervalMs, fire) => {
      const timer = setInterval(fire, intervalMs);
      return () => clearInterval(timer);
    },
    after: (delayMs, fire) => {
      const timer = setTimeout(fire, delayMs);
      return () => clearTimeout(timer);
    },
    onInterrupt: (fire) => {
      process.on('SIGINT', fire);
      process.on('SIGTERM', fire);
      return () => {
        process.off('SIGINT', fire);
        process.off('SIGTERM', fire);
      };
    },
    endInterrupted: () => process.exit(130),
    freshId: (prefix) => `${prefix}-${Date.now().toString(16).padStart(12, '0')}-${randomBytes(16).toString('hex')}`,
    secretInput: async (prompt, limitBytes) =>
      (await import('./secret-input.ts')).readSecretInput(process.stdin, prompt, limitBytes),
    isUnattended: () => !process.stdin.isTTY,
    ask: async (question) => {
      if (!process.stdin.isTTY) return null;
      const reader = createInterface({ input: process.stdin, output: process.stderr });
      try {
        return await reader.question(question);
      } catch (error) {
        // Ctrl-C at the prompt means no answer.
        if (error instanceof Error && error.name === 'AbortError') return null;
        throw error;
      } finally {
        reader.close();
      }
    },
  };
}

import type { ChildProcess } from 'node:child_process';
import type { RunnerGrant } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { RunRequest, StagePaths } from '@idunn/release';
import type { Ended } from './judge.ts';

/** A step that was admitted and is about to be started. */
export interface StepContext<Grant extends RunnerGrant> {
  readonly request: RunRequest;
  readonly grant: Grant;
  readonly paths: StagePaths;
  /** The file that the step's program name resolves to. */
  readonly program: string;
  /** The real path of the working directory, inside the real `tree`. */
  readonly directory: string;
  readonly tree: string;
  /** Aborts the step. */
  readonly signal: AbortSignal;
  /** Writes a message for the user alongside the step's own output. */
  readonly line: (text: string) => void;
  /** Masks the step's secrets in a text that is no part of its output. */
  readonly redact: (text: string) => string;
}

export interface StartedStep {
  /** The caller reads both streams to their end. */
  readonly child: Pick<ChildProcess, 'stdout' | 'stderr'>;
  readonly exit: Promise<Ended>;
  /** Ends everything of the step. Safe to repeat. */
  kill(): void;
  /** Call after the child's exit. Resolves when no process of the step is left, with further details of the run. */
  cleared(): Promise<Aftermath>;
}

export interface Aftermath {
  readonly contacted: readonly string[];
  readonly images?: readonly string[];
  readonly note: string | null;
  /** True if `note` says that the step reached its memory limit. */
  readonly blamesMemory?: boolean;
  /** True if a process of the step was still alive when the wait timed out. */
  readonly stuck: boolean;
  /** Interprets the exit status, for a child that only passes on the program's status. */
  readonly ended: (exit: Ended) => Ended;
}

/** How one kind of runner starts a step. Everything else about a step is the same for all kinds. */
export interface Confinement<Grant extends RunnerGrant> {
  /** The driver does the step's work itself. So the binding has no program to allow. */
  readonly isBuiltIn?: true;
  /** Starts the step. Leaves nothing behind on failure. */
  start(context: StepContext<Grant>): Promise<Outcome<StartedStep>>;
}

export function exitOf(child: ChildProcess): Promise<Ended> {
  return new Promise((resolve) => {
    child.once('exit', (code, by) => resolve({ code, by, error: null }));
    child.once('error', ({ message }) => resolve({ code: null, by: null, error: message }));
  });
}

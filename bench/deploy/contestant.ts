import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { ask } from '../../tests/e2e/lib/world.ts';

/** One way to run and deploy the application. It serves version 0 when it is handed over. */
export interface Contestant {
  readonly port: number;
  readonly database: string;
  /** Puts a version where the contestant takes it from, before any clock runs. Answers the deploying command. */
  prepare(version: number): Promise<() => Promise<unknown>>;
  /** The serving process as the benchmark sees it, where that is not the number that it says of itself. */
  pid?(): number;
  /** Waits for what the contestant still does after its command has returned. */
  settled?(): Promise<unknown>;
}

export interface Entry {
  readonly name: string;
  /** How it is set up, for the conditions of the result. */
  readonly configuration: string;
  /** Why this machine cannot run it. */
  readonly missing: string | false;
  /** Why it is not killed: it brings no process back. */
  readonly noRestart?: string;
  readonly enter: () => Promise<Contestant>;
}

export const ASK_AGAIN_MS = 2;
const GIVE_UP_MS = 60_000;
/** Where clients connect directly. Under load each connection ends with its next answer, long before this. */
export const IDLE_GRACE_MS = 1_000;

export function filesOf(version: number): Record<string, string> {
  const about = { type: 'module', build: version, imports: { '#workload': './workload/index.js' } };
  const sources = ['server.js', 'plain.js', 'embedded.js'];
  return {
    ...Object.fromEntries(sources.map((name) => [name, readFileSync(join(import.meta.dirname, 'app', name), 'utf8')])),
    'package.json': JSON.stringify(about),
  };
}

/** Writes a version into a directory of its own beneath `home`, and answers that. */
export function install(home: string, version: number): string {
  const directory = join(home, `release-${version}`);
  mkdirSync(directory, { recursive: true });
  for (const [name, text] of Object.entries(filesOf(version))) writeFileSync(join(directory, name), text);
  return directory;
}

/** Looks more often than the tests' `until`, because these waits are timed. */
export async function soon(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + GIVE_UP_MS;
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(`waited ${GIVE_UP_MS} ms in vain until ${what}`);
    await pause(ASK_AGAIN_MS);
  }
}

export const urlOf = (port: number): string => `http://127.0.0.1:${port}`;

/** Who answers, if anybody. It keeps no connection, which would delay the end of the process. */
export async function serving(port: number): Promise<{ version: number; pid: number } | null> {
  const answer = await ask(urlOf(port), '/version').catch(() => null);
  return answer?.status === 200 ? (JSON.parse(answer.body) as { version: number; pid: number }) : null;
}

export const whenServing = (port: number, version: number): Promise<void> =>
  soon(`version ${version} answers`, async () => (await serving(port))?.version === version);

import { spawn } from 'node:child_process';
import { EXIT } from '../exit.ts';
import type { Environment } from './environment.ts';

/** Runs the user's shell on the terminal, and returns its exit code. */
export function runShell(environment: Environment, cwd: string, variables: Record<string, string>): Promise<number> {
  // Drop the PG variables, because an inherited PGHOSTADDR or PGSERVICE would lead a client to another server.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('PG'));
  const env = { ...Object.fromEntries(inherited), ...variables };
  const shell = spawn(environment.variable('SHELL') || '/bin/sh', { cwd, env, stdio: 'inherit' });
  // Ignore Ctrl-C while the shell runs, because it is meant for the shell.
  const stopIgnoring = environment.onInterrupt(() => {});
  return new Promise<number>((done) => {
    shell.on('error', (error) => environment.err.write(`${error.message}\n`));
    shell.on('close', (code) => done(code !== null && code >= 0 ? code : EXIT.failed));
  }).finally(stopIgnoring);
}

import type { BuildStep, Guess } from '../model.ts';

/** A command and the `&&` or `;` after it, where it has nothing else that a shell reads. */
const LEADING = /\s*([\w./:=@ -]+?)\s*(&&|;)\s*/gy;
/** Words of commands that write beside the code. */
const BUILDS = /(?<= )(?:collectstatic|compilemessages|compress|compile|build|assets:precompile)(?= |$)/;

export interface BuildCommand {
  readonly command: string;
  /** A `;` follows it. */
  readonly mayFail: boolean;
}

/** Takes the commands that build out of a start line: at its start, a release is read-only. */
export function withoutBuilds(line: string): { readonly line: string; readonly builds: readonly BuildCommand[] } {
  const builds: BuildCommand[] = [];
  // Later commands depend on what these leave in the shell.
  if (/(?:^|[;&]\s*)(?:cd|export|source|\.)\s/.test(line)) return { line, builds };
  const rest = line.replace(/;$/, '').replaceAll(LEADING, (whole, command: string, after: string) => {
    if (!BUILDS.test(command)) return whole;
    builds.push({ command, mayFail: after === ';' });
    return '';
  });
  return { line: builds.length === 0 ? line : rest, builds };
}

/** A step for each command that no step runs already. `directories` hold the installed programs. */
export function stepsOfBuilds(
  builds: readonly BuildCommand[],
  known: readonly BuildStep[],
  directories: readonly string[],
): { readonly steps: readonly BuildStep[]; readonly guesses: readonly Guess[] } {
  const path = [...directories.map((one) => `$PWD/${one}`), '$PATH'].join(':');
  const steps = builds
    .filter(({ command }) => known.every(({ argv }) => !argv.includes(BUILDS.exec(command)?.[0] ?? '')))
    .map(
      ({ command, mayFail }, at): BuildStep => ({
        id: `prepare-${at + 1}`,
        stage: 'build',
        argv: ['sh', '-c', `PATH="${path}"; ${command}${mayFail ? ' || true' : ''}`],
        timeoutMs: 600_000,
      }),
    );
  const because = 'it writes beside the code, and a release is read-only';
  const guesses = builds.map(({ command }) => ({ what: `${command} belongs to the build, not the start`, because }));
  return { steps, guesses };
}

import { join } from 'node:path';
import { isOtherNode, readToml } from './toml.ts';

/** Where a binding locates one interpreter: `path` for the service's program, and `steps` for the build steps. */
export interface BoundInterpreter {
  readonly name: string;
  readonly path: string;
  /** By runner profile: a file that steps may start under this name, or the directories of their `PATH`. */
  readonly steps: Readonly<Record<string, { readonly file: string | null; readonly directories: readonly string[] }>>;
}

/** Reads leniently: a value that is not a string is omitted here, and the daemon reports it. */
export async function boundInterpreters(fleet: string, target: string): Promise<readonly BoundInterpreter[]> {
  const { node, interpreter, runner } = (await readToml(join(fleet, 'bindings', `${target}.toml`))).value;
  if (isOtherNode(node)) return [];
  return Object.entries(tableOf(interpreter)).flatMap(([name, admitted]) => {
    const path = tableOf(admitted)['path'];
    if (typeof path !== 'string') return [];
    // A container's programs are not files on this machine.
    const onHost = Object.entries(tableOf(runner)).filter(
      ([, grant]) => !['container', 'dockerfile'].includes(String(tableOf(grant)['kind'])),
    );
    const steps = onHost.map(([profile, grant]) => {
      const { allowed_programs: programs, environment } = tableOf(grant);
      const [file, search] = [tableOf(programs)[name], tableOf(environment)['PATH']];
      const directories = typeof search === 'string' ? search.split(':') : [];
      return [profile, { file: typeof file === 'string' ? file : null, directories }] as const;
    });
    return [{ name, path, steps: Object.fromEntries(steps) }];
  });
}

const tableOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};

import type { MintRequest } from '@idunn/authority';
import type { LaunchContract, Probe } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { type RunsAs, userWords } from '@idunn/system/user/setpriv';
import { fillWords, type LaunchInput, launchWords } from './launch-command.ts';

/** A probe for one activation: a command in the program's own environment and directory, every placeholder filled. */
export type ProbeWords =
  | Exclude<Probe, { kind: 'command' }>
  | {
      readonly kind: 'command';
      readonly argv: readonly string[];
      readonly environment: Readonly<Record<string, string>>;
      readonly cwd: string;
      /** Set if the probe server inside the service runs the command. The server listens here. */
      readonly socket?: string;
    };

/** Below these limits the probe server, a Node program, could starve the service. */
const MINIMUM_LIMITS = { memoryBytes: 201_326_592, processes: 32, openFiles: 64 } as const;

/**
 * Whether the probe command runs inside the service. For an image or a preview, it can run nowhere else. Under a
 * manager it runs inside to be confined too, unless the service's limits leave no room for the probe server.
 */
const runsInside = ({ manager, program, limits, isolated }: LaunchContract): boolean =>
  program.kind === 'image' ||
  isolated !== undefined ||
  (manager !== undefined &&
    Object.entries(MINIMUM_LIMITS).every(
      ([name, least]) => (limits[name as keyof typeof MINIMUM_LIMITS] ?? least) >= least,
    ));

/** A probe command gets no `IDUNN_` variables, because they mark a process as part of the program. */
export const probeEnvironment = (programEnvironment: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(programEnvironment).filter(([name]) => !name.startsWith('IDUNN_')));

/** The probe of an attended program; `null` for a program that uses the SDK. */
export function probeWords(
  health: MintRequest['health'],
  context: LaunchInput & { readonly runs: RunsAs | null },
): Outcome<ProbeWords | null> {
  if (health.kind === 'idunn') return ok(null);
  const { probe } = health;
  if (probe.kind !== 'command') return ok(probe);
  const words = launchWords(context);
  if (!words.ok) return words;
  const argv = fillWords(probe.argv, context);
  if (!argv.ok) return argv;
  const invocation = runsInside(context.launch)
    ? { argv: argv.value, socket: `${context.activationDirectory}/probe.sock` }
    : { argv: [...userWords(context.runs), ...argv.value] };
  return ok({
    kind: 'command',
    ...invocation,
    environment: probeEnvironment(words.value.environment),
    cwd: words.value.cwd,
  });
}

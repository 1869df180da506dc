import { text } from 'node:stream/consumers';
import type { StepLimits } from '@idunn/config';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { type Bubblewrap, pathOf, systemView, whyUnable } from '@idunn/system';
import { exitOf } from '../runner/confinement.ts';
import type { Privilege } from './argv.ts';
import { findGroupDeps, StepGroup } from './group.ts';
import { launchSandbox } from './launch.ts';
import { seccompFilter } from './seccomp.ts';

export interface SandboxAbilities {
  /**
   * The limits of a binding that this machine can enforce. A step that asks for another is refused, naming the limit.
   */
  readonly limits: readonly (keyof StepLimits)[];
  /** Whether system calls are filtered on this architecture. */
  readonly filtered: boolean;
}

export interface SandboxTrial {
  readonly fleet: string;
  readonly bubblewrap: Bubblewrap;
  /** The control group that is delegated to the fleet. */
  readonly delegated?: string | null;
  readonly uid: number;
  readonly timers: Timers;
}

/** If no control group can enforce this limit, the kernel's process count per user namespace does. */
const NAMESPACE_LIMIT: keyof StepLimits = 'processes';
const TEST_LIMITS: StepLimits = { memoryBytes: 1_073_741_824, processes: 64, cpuMillis: 1_000 };
const NO_LIMITS: StepLimits = { memoryBytes: null, processes: null, cpuMillis: null };
const TRIAL_MS = 10_000;
/** The stage name for the test sandbox. No real stage has this name. */
const STAGE_NAME = 'trial';

/** Starts a real sandbox with a no-op program, and finds out which limits can be enforced. */
export async function trySandbox(trial: SandboxTrial): Promise<Outcome<SandboxAbilities>> {
  const { timers } = trial;
  const bubblewrap = pathOf(trial.bubblewrap);
  if (bubblewrap === null)
    return refused(refusal('bubblewrap-missing', 'The program bwrap is in no directory of PATH.'));
  const privilege: Privilege = trial.uid === 0 ? 'root' : 'user-namespace';
  const seccomp = seccompFilter(process.arch);
  const deps = findGroupDeps(trial.fleet, trial.delegated);
  const group = new StepGroup(deps, STAGE_NAME);

  const limits = (Object.keys(TEST_LIMITS) as (keyof StepLimits)[]).filter((limit) => {
    const isEnforced = group.make({ ...NO_LIMITS, [limit]: TEST_LIMITS[limit] }).ok;
    group.remove();
    return isEnforced || (limit === NAMESPACE_LIMIT && privilege === 'user-namespace');
  });

  const made = group.make(NO_LIMITS);
  if (!made.ok) return made;
  const context = { shown: await systemView(), stage: PLACEHOLDER_STAGE, directory: '', environment: {} };
  const { child } = launchSandbox({ bubblewrap, privilege, seccomp }, context, ['/usr/bin/true'], {
    group,
    mark: {},
  });
  const exit = exitOf(child);
  const cancel = timers.after(TRIAL_MS, () => child.kill('SIGKILL'));
  child.stdout?.resume();
  const stderr = child.stderr === null ? '' : await text(child.stderr).catch(() => '');
  const { code } = await exit;
  cancel();
  await group.empty(timers);
  group.remove();

  if (code === 0) return ok({ limits, filtered: seccomp !== null });
  return refused(await whyUnable(bubblewrap, trial.uid, stderr));
}

/** The test sandbox has no stage. Mounting these placeholders is harmless, because its program does nothing. */
const PLACEHOLDER_STAGE = { tree: '/usr', inputs: '/usr', home: '/usr', temporary: '/usr' };

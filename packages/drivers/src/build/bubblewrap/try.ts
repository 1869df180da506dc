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
const COUNTED: keyof StepLimits = 'processes';
const ASKED: StepLimits = { memoryBytes: 1_073_741_824, processes: 64, cpuMillis: 1_000 };
const NONE: StepLimits = { memoryBytes: null, processes: null, cpuMillis: null };
const TRIAL_MS = 10_000;
/** The stage name for the test sandbox. No real stage has this name. */
const NAME = 'trial';

/** Starts a real sandbox with a no-op program, and finds out which limits can be enforced. */
export async function trySandbox(trial: SandboxTrial): Promise<Outcome<SandboxAbilities>> {
  const { timers } = trial;
  const bubblewrap = pathOf(trial.bubblewrap);
  if (bubblewrap === null)
    return refused(refusal('bubblewrap-missing', 'The program bwrap is in no directory of PATH.'));
  const privilege: Privilege = trial.uid === 0 ? 'root' : 'user-namespace';
  const seccomp = seccompFilter(process.arch);
  const deps = findGroupDeps(trial.fleet, trial.delegated);
  const group = new StepGroup(deps, NAME);
  const limits = (Object.keys(ASKED) as (keyof StepLimits)[]).filter((limit) => {
    const held = group.make({ ...NONE, [limit]: ASKED[limit] }).ok;
    group.remove();
    return held || (limit === COUNTED && privilege === 'user-namespace');
  });
  const made = group.make(NONE);
  if (!made.ok) return made;
  const context = { shown: await systemView(), stage: NOWHERE, directory: '', environment: {} };
  const { child } = launchSandbox({ bubblewrap, privilege, seccomp }, context, ['/usr/bin/true'], {
    group,
    mark: {},
  });
  const exit = exitOf(child);
  const cancel = timers.after(TRIAL_MS, () => child.kill('SIGKILL'));
  child.stdout?.resume();
  const said = child.stderr === null ? '' : await text(child.stderr).catch(() => '');
  const { code } = await exit;
  cancel();
  await group.empty(timers);
  group.remove();
  if (code === 0) return ok({ limits, filtered: seccomp !== null });
  return refused(await whyUnable(bubblewrap, trial.uid, said));
}

/** The test sandbox has no stage. Mounting these placeholders is harmless, because its program does nothing. */
const NOWHERE = { tree: '/usr', inputs: '/usr', home: '/usr', temporary: '/usr' };

// Kills the daemon as a preview is seen in the middle of a step, and starts the next one.
import { existsSync } from 'node:fs';
import type { Preview } from '@idunn/client';
import { until } from '../../../tests/e2e/lib/until.ts';
import { type Branch, isSettled, previewOf } from './branches.ts';
import { bindingFileOf, PATIENT, type Stage } from './stage.ts';

export type Moment = 'scrub' | 'load' | 'deployment' | 'removal';

const OFTEN = { ...PATIENT, againMs: 10 };

async function isAt({ fleet }: Stage, branch: Branch, moment: Moment, preview: Preview): Promise<boolean> {
  const { step, state, target, deployment } = preview;
  if (moment === 'scrub') return step?.startsWith('Scrubbing') === true;
  if (moment === 'load') return step?.startsWith('Loading the copy') === true;
  // With servers, the middle is where the app is gone and they are not.
  if (moment === 'removal')
    return state === 'removing' && (branch.app === 'pad' || !existsSync(bindingFileOf(fleet, target)));
  if (deployment?.target !== target) return false;
  const status = await fleet.client.status();
  const { incarnations = [] } = (status.ok && status.value.targets.find((one) => one.target === target)) || {};
  return incarnations.some(({ role, expected }) => role === 'candidate' && expected?.revision === branch.commit);
}

/** Returns whether the step was seen before it ended. The daemon is killed either way. */
export async function killAt(stage: Stage, branch: Branch, moment: Moment): Promise<boolean> {
  async function look(): Promise<'before' | 'within' | 'past'> {
    const preview = await previewOf(stage, branch);
    if (preview && (await isAt(stage, branch, moment, preview))) return 'within';
    return (moment === 'removal' ? preview === undefined : isSettled(branch, preview)) ? 'past' : 'before';
  }
  const seen = await until(look, (now) => now !== 'before', OFTEN);
  const pid = stage.daemonPid;
  process.kill(pid, 'SIGKILL');
  await until(
    () => stage.fleet.client.version(),
    ({ ok }) => !ok,
  );
  stage.daemonPid = await stage.fleet.daemon();
  if (stage.daemonPid === pid) throw new Error('the daemon outlived its kill');
  return seen === 'within';
}

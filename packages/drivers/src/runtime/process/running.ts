import { ownStandpoint, vital } from '@idunn/system';
import { keptNames } from '../activations/activation-directory.ts';
import { processFilesNamed } from './process-files.ts';
import { readProcess, readTicket } from './ticket.ts';

/** The first process of each of a target's activations that runs now, whether or not it is admitted. */
export async function runningPids(runtime: string, bootId: string, target: string): Promise<readonly number[]> {
  return (await keptNames(runtime)).flatMap((name) => {
    const files = processFilesNamed(runtime, name);
    const ticket = readTicket(files);
    const identity = ticket !== 'damaged' && ticket?.target === target ? readProcess(files) : null;
    if (identity === null || identity === 'damaged') return [];
    return vital(identity, ownStandpoint(bootId)).kind === 'seen' ? identity.pid : [];
  });
}

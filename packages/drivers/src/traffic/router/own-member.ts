import type { MemberProcess } from '@idunn/router';
import { identify, ownStandpoint } from '@idunn/system';

/** A process as the router identifies it, so that no later owner of its port gets its requests. */
export function memberProcess(pid: number, bootId: string): MemberProcess {
  const found = identify(pid, null, ownStandpoint(bootId));
  return found.kind === 'seen' ? { pid, startTime: found.value.startTime, bootId } : 'gone';
}

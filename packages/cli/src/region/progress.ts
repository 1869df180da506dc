import type { RegionAnswer, RegionMoves, RegionServiceAnswer } from '@idunn/client';

export type FollowedMove = RegionMoves['moves'][number];

/** The progress of a requested move in a view. `isDrain`: a service that comes back is tried on another machine. */
export function progressOf(move: FollowedMove, view: RegionAnswer, isDrain: boolean): FollowedMove {
  const now = view.services.find(({ service }) => service === move.service);
  const stays = (note: string): FollowedMove => ({ ...move, outcome: 'stays', note });
  const moving = (note: string, to = move.to): FollowedMove => ({ ...move, to, outcome: 'moving', note });
  if (now === undefined) return stays('it was removed');
  const isTaken = now.stamp > move.stamp;
  if (isTaken && now.home !== null && now.home !== move.from) {
    const { home: to, cut, arrival } = now;
    return now.moved ? { ...move, to, outcome: 'moved', note: null, cut, arrival } : moving(afterTake(now), to);
  }
  if (now.home === null) return moving(now.state === 'unplaced' ? 'no machine can take it' : 'released');
  if (now.wanted !== 'running') return stays(`it is ${now.wanted}`);
  if (now.stays !== null) return stays(now.stays);
  if (isTaken && !isDrain && now.state === 'serving') {
    return stays(`it came back to ${move.from}; idunn history ${move.service} --machine ${move.to ?? 'NAME'} says why`);
  }
  return moving(beforeTake(now, view), now.next ?? move.to);
}

function beforeTake(now: RegionServiceAnswer, view: RegionAnswer): string {
  if (view.bucket.problem !== null) return `waits for the bucket: ${view.bucket.problem}`;
  if (now.state === 'unknown') return `waits for ${now.home}, which says nothing`;
  if (now.state === 'leaving') return 'leaving';
  if (now.state === 'arriving') return `starting on ${now.home}`;
  if (now.copyProblem !== null) return `waits for its copy: ${now.copyProblem}`;
  if (now.firstCopy !== null) return `waits for its ${firstCopyText(now.firstCopy)}`;
  const copy = now.copies.find(({ machine }) => machine === now.next);
  if (copy?.problem) return `${copy.machine} cannot take it yet: ${copy.problem}`;
  if (now.next === null) return `waits for its turn, behind other moves and what idunn status ${now.service} shows`;
  return copy?.state === 'ready' ? 'ready' : 'preparing';
}

function afterTake({ state, firstCopy, copyProblem, routersBehind }: RegionServiceAnswer): string {
  if (state !== 'serving') return state === 'failing' ? 'its program does not get ready' : 'starting';
  if (copyProblem !== null) return `serves; its copy: ${copyProblem}`;
  if (firstCopy !== null) return `serves; ${firstCopyText(firstCopy)}`;
  return routersBehind?.length ? `serves; waits for the router of ${routersBehind.join(', ')}` : 'serves';
}

/** The percentage is rounded down to tens, so that a log of the progress stays short. */
const firstCopyText = ({ percent }: { readonly percent: number | null }): string =>
  `first copy${percent === null ? '' : ` (${Math.floor(percent / 10) * 10} %)`}`;

import { existsSync, realpathSync } from 'node:fs';
import type { RehearsalRequest } from '@idunn/authority';
import { namesPath, wayToState } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { SecretValue } from '@idunn/system';
import { unavailable } from '../../process/writable/namespace.ts';

/** Without a sandbox, allows a rehearsal only if nothing given to the program points to the live state (I7). */
export function keptToCopy(
  { target, launch, state }: Pick<RehearsalRequest, 'target' | 'launch' | 'state'>,
  secrets: readonly SecretValue[],
  unconfined: string,
): Outcome<'kept'> {
  if (launch.writable !== undefined) return unavailable(unconfined);
  const roots = [state.root, ...(existsSync(state.root) ? [realpathSync(state.root)] : [])];
  const ways = roots.map((root) => wayToState(launch, { ...state, root }));
  const naming = secrets.find(({ bytes }) => roots.some((root) => namesPath(bytes.toString(), root)));
  const way =
    ways.find((found) => found !== null) ?? (naming === undefined ? null : `the secret ${naming.name} holds its path`);
  if (way === null) return ok('kept');
  const reason = `${target} was not started on a copy: it would reach its live state, because ${way}. ${unconfined}`;
  return refused(refusal('rehearsal-exposed', reason));
}

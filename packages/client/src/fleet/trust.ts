import { PathTrust } from '@idunn/kernel/ownership';
import { type Answer, answered, declined } from '../answer.ts';

/** Declined where another user could have written one of these, or put something else in its place. */
export async function checkTrusted(paths: readonly string[]): Promise<Answer<'trusted'>> {
  const untrusted = await new PathTrust().checkAll(paths);
  if (untrusted === null) return answered('trusted');
  return declined(
    'fleet-untrusted',
    `${untrusted.path} is not followed: ${untrusted.because}`,
    'Run Idunn as the user whose fleet it is, or name another with --fleet. ' +
      `If it is yours and says what you wrote, ${untrusted.mend}`,
  );
}

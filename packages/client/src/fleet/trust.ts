import { PathTrust } from '@idunn/kernel/ownership';
import { type Answer, answered, declined } from '../answer.ts';

/** Declined where another user could have written one of these, or put something else in its place. */
export async function checkTrusted(paths: readonly string[]): Promise<Answer<'trusted'>> {
  const trust = new PathTrust();
  for (const path of paths) {
    const untrusted = await trust.check(path);
    if (untrusted === null) continue;
    return declined(
      'fleet-untrusted',
      `${path} is not followed: ${untrusted.because}`,
      'Run Idunn as the user whose fleet it is, or name another with --fleet. ' +
        `If it is yours and says what you wrote, ${untrusted.mend}`,
    );
  }
  return answered('trusted');
}

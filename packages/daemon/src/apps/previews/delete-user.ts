import { isErrno, pause, type Timers } from '@idunn/kernel';
import { outputOf } from '@idunn/kernel/programs';
import { accountOf } from '@idunn/release';
import { USERADD } from '../new-service/add.ts';

/** The exit code of `userdel` for a user who has a process. */
const IN_USE = '8';
const [TRIES, AGAIN_MS] = [20, 500];

/** `userdel` refuses while any process has the user’s id, such as a helper that is just ending. So it is retried. */
export async function deleteUser(user: string, timers: Timers): Promise<void> {
  for (let tried = 1; (await accountOf(user)).kind !== 'absent'; tried++) {
    try {
      await outputOf('userdel', [user], USERADD);
      return;
    } catch (error) {
      if (!isErrno(error, IN_USE) || tried === TRIES) throw error;
      await pause(timers, AGAIN_MS);
    }
  }
}

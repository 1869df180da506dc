import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Fleet } from '../../../../tests/e2e/lib/fleet.ts';
import { IS_ROOT, OWN_USERS } from '../../../../tests/e2e/lib/users.ts';

/** Gives the diary a user, because the page takes no repository and no upload for an app that runs as root. */
export async function giveOwnUser(fleet: Fleet): Promise<void> {
  if (!IS_ROOT || OWN_USERS) return;
  const binding = join(fleet.directory, 'bindings/diary.toml');
  await writeFile(binding, (await readFile(binding, 'utf8')).replace('[workload]', '[workload]\nuser = "irc"'));
}

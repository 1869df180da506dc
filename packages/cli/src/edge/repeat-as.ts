import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { EXIT } from '../exit.ts';

/** Runs this command line again as another user, and returns its exit code. Only root can do that. */
export function repeatAs({ name, uid }: { readonly name: string; readonly uid: number }): number {
  const runtime = `/run/user/${uid}`;
  // Restore XDG_RUNTIME_DIR, which sudo has dropped. The command needs it to find the socket of the user's daemon.
  const variables = existsSync(runtime) ? [`XDG_RUNTIME_DIR=${runtime}`] : [];
  const argv = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const ran = spawnSync('sudo', ['--set-home', `--user=${name}`, 'env', ...variables, ...argv], { stdio: 'inherit' });
  if (ran.error) throw ran.error;
  return ran.status ?? EXIT.failed;
}

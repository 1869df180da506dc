import { chmod, mkdir, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Answer, answered, createClient, declined, type FleetDirectories, operatorSocket } from '@idunn/client';
import { replaceFile } from '@idunn/kernel';
import type { InstallEnvironment } from '../system/context.ts';
import { isRunning } from '../system/fleet-files.ts';
import { runSystemProgram } from '../system/system-program.ts';
import { controlUnit, systemctl, type Unit } from '../system/unit.ts';
import { ensureCurrent } from '../upgrade/versions.ts';
import type { SetupAction, SetupChange } from './model.ts';
import { commandLine } from './model.ts';

export interface SetupContext {
  readonly environment: InstallEnvironment;
  readonly located: { readonly directory: string };
  readonly directories: FleetDirectories;
  readonly unit: Unit;
}

const WAIT = { everyMs: 50, limitMs: 60_000 };
const DONE = answered('done');

/** Makes the changes in order, and stops at the first that fails. */
export async function applyChanges(
  context: SetupContext,
  changes: readonly SetupChange[],
  onDone: (change: SetupChange) => void = () => undefined,
): Promise<Answer<unknown>> {
  // Services with their own users must traverse the directories created here, regardless of this shell's umask.
  process.umask(0o022);
  for (const change of changes) {
    for (const action of change.actions) {
      const done = await perform(context, action, change);
      if (!done.ok) return done;
    }
    onDone(change);
  }
  return DONE;
}

async function perform(context: SetupContext, action: SetupAction, change: SetupChange): Promise<Answer<unknown>> {
  const { environment, unit } = context;
  switch (action.kind) {
    case 'directory':
      return answered(await mkdir(action.path, { recursive: true, mode: 0o755 }));
    case 'write':
      return write(action);
    case 'delete':
      return answered(await rm(action.path, { force: true }));
    case 'run':
      return run(environment, action, change);
    case 'keep-version':
      return answered(await ensureCurrent(context));
    case 'await-manager':
      return until(
        environment,
        async () => (await runSystemProgram(systemctl(unit, 'show', '--property=Version'))).code === 0,
        `the systemd of ${environment.user.name} does not answer`,
        `Install libpam-systemd, see systemctl status user@${environment.user.uid}, and run idunn setup again.`,
      );
    case 'end-daemon':
      if (await isRunning(action.pid)) process.kill(action.pid, 'SIGTERM');
      return untilGone(environment, [action.pid]);
    case 'end-fleet': {
      const ending = await createClient(operatorSocket(context.directories)).endFleet({ removed: false });
      return ending.ok ? untilGone(environment, Object.values(ending.value.processes)) : ending;
    }
    case 'unit':
      return controlUnit(unit, action.verb);
  }
}

async function write({ path, text, mode }: Extract<SetupAction, { kind: 'write' }>): Promise<Answer<unknown>> {
  await mkdir(dirname(path), { recursive: true, mode: 0o755 });
  const written = await replaceFile(path, text);
  if (written.kind === 'failed') return failed(written.because, 'Correct the permissions or free some space.');
  return answered(await chmod(path, Number.parseInt(mode, 8)));
}

async function run(
  environment: InstallEnvironment,
  { argv, root, input }: Extract<SetupAction, { kind: 'run' }>,
  change: SetupChange,
): Promise<Answer<unknown>> {
  const needsSudo = root === true && !environment.root;
  // Where polkit is installed, it lets users switch their own linger.
  if (needsSudo && argv[0] === 'loginctl' && (await runSystemProgram(argv)).code === 0) return DONE;
  const asking = environment.err.terminal ? [] : ['--non-interactive'];
  const ran = await runSystemProgram(needsSudo ? ['sudo', ...asking, '--', ...argv] : argv, input);
  if (ran.code === 0) return DONE;
  const lines = change.actions.flatMap((action) => (action.kind === 'run' ? [commandLine(action)] : []));
  const remedy = needsSudo ? `Have an administrator run: ${lines.join(' && ')}.` : 'Correct the cause.';
  return failed(`could not ${change.what}: ${ran.said}`, remedy);
}

const failed = (reason: string, remedy: string): Answer<never> =>
  declined('setup-failed', reason, `${remedy} Then run idunn setup again as before; it goes on from here.`);

const untilGone = (environment: InstallEnvironment, pids: readonly number[]): Promise<Answer<unknown>> =>
  until(
    environment,
    async () => !(await Promise.all(pids.map(isRunning))).includes(true),
    `asked to exit, and not all gone: process ${pids.join(', ')}`,
    'End them, and run this command again.',
  );

async function until(
  environment: InstallEnvironment,
  holds: () => Promise<boolean>,
  reason: string,
  remedy: string,
): Promise<Answer<unknown>> {
  for (let looks = WAIT.limitMs / WAIT.everyMs; looks > 0; looks -= 1) {
    if (await holds()) return DONE;
    await new Promise<void>((resolve) => void environment.after(WAIT.everyMs, resolve));
  }
  return declined('setup-failed', reason, remedy);
}

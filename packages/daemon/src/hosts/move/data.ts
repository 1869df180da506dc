// The steps of a move that copy its data, and that clean up.
import { megabytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { inexactValuesIn } from '@idunn/kernel/messages';
import { backupOfServer, snapshotParts } from '../../core/fleet/apps.ts';
import { BackupKeeper } from '../../data/backups/manager.ts';
import { sendBackup } from '../../data/backups/send.ts';
import type { MoveStepSuccess } from './decide.ts';
import type { MoveWork } from './deps.ts';
import { memberOf } from './record.ts';

export function backupOn({ move, step }: MoveWork, machine: string): string {
  const file = memberOf(move, step.target).backups[machine];
  if (file === undefined) throw new TypeError(`${step.target} has no backup on ${machine}`);
  return file;
}

export async function backUp({
  context,
  drivers,
  engine,
  move,
  step,
  signal,
}: MoveWork): Promise<Outcome<MoveStepSuccess>> {
  const [{ target }, { takenAt, by }] = [step, move];
  if (takenAt === null) throw new TypeError('the intent of a backup has its time');
  const snapshots = snapshotParts(context.fleet.last.fleet, target).map((part) => `${part} has a backup of its own`);
  const keeper = new BackupKeeper(context, drivers, engine);
  const taken = await keeper.takeOnce({ target, kind: 'manual', by }, { takenAt, snapshots }, signal);
  if (!taken.ok) return taken;
  const { file, manifest } = taken.value;
  // Only these two kinds of loss stop a move. With the other kinds, the backup still has the file's bytes.
  const loss = manifest.losses?.find(({ kind }) => kind === 'odd-name' || kind === 'changing');
  if (loss !== undefined) {
    const remedy = 'Rename that file, or end the program that writes it. Then move again.';
    return refused(refusal('backup-failed', `The copy of ${target} is incomplete: ${loss.text}.`, { remedy }));
  }
  // The way back of a failed move goes on regardless, or the site would stay down.
  const [inexact] = move.state === 'returning' || memberOf(move, target).keepsDatabase ? [] : inexactValuesIn(manifest);
  if (inexact !== undefined) {
    const reason = `The copy of ${target} is incomplete. ${inexact}`;
    return refused(refusal('backup-failed', reason, { remedy: 'Remove that cause. Then move again.' }));
  }
  // Skip a server's warnings. Its variables name the server itself, which the backup mistakes for another database.
  if (memberOf(move, target).isServer) return ok({ file });
  const flaws = manifest.flaws.filter((flaw) => !snapshots.includes(flaw));
  return ok({ file, notes: flaws.map((flaw) => `${target}: ${flaw}.`) });
}

export async function send(work: MoveWork): Promise<Outcome<MoveStepSuccess>> {
  const { context, drivers, step, signal, progress } = work;
  const { target, machine: to, source: from = '' } = step;
  const { location } = new BackupKeeper(context, drivers).settingsOf(target);
  const onSent = (bytes: number): void => progress(`${megabytes(bytes)} sent`);
  const sent = await sendBackup(
    drivers.hosts,
    { target, file: backupOn(work, from), from, to, location, onSent },
    signal,
  );
  return sent.ok ? ok({ file: sent.value }) : sent;
}

/** Frees the app's ports and names on the machine that it has left. Its data stays there. */
export async function tidy({ context, drivers, move, step }: MoveWork): Promise<Outcome<MoveStepSuccess>> {
  const { route } = drivers.hosts.on(step.machine);
  for (const { target, backups } of move.members) {
    const name = (await drivers.moves.builtLast(target))?.plan.route?.name;
    // A route that a failed start has only staged reads as absent, but holds its port.
    if (name !== undefined) {
      const removed = await route.remove(name);
      if (!removed.ok) return removed;
    }
    // A database is restored from its app's backup, so the copy of its server's files has no further use.
    if (backupOfServer(context.fleet.last.fleet.bindings.get(target)?.binding) !== 'store') continue;
    const copies = Object.entries(backups);
    await Promise.allSettled(
      copies.map(async ([machine, file]) => drivers.hosts.on(machine).backups?.remove(target, file)),
    );
  }
  return ok({});
}

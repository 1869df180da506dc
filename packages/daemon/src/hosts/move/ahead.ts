// The steps of a move that send a Compose project's data while it serves, and its last changes after the stop.
import type { ChangesPort, MovedData } from '@idunn/host';
import { megabytes, type Outcome, ok, refusal, refused, sideBySide } from '@idunn/kernel';
import { readServicePlan } from '../../core/records.ts';
import { BackupKeeper } from '../../data/backups/manager.ts';
import { asRefused, notAttached } from '../machines/refusals.ts';
import { backupOn } from './data.ts';
import type { MoveStepSuccess } from './decide.ts';
import { type MoveWork, publicKeyOf } from './deps.ts';
import { memberOf } from './record.ts';
import { shownName } from './view.ts';

/** The rounds end once one has sent less than this, or not clearly less than the one before it. */
const LITTLE_BYTES = 4 * 1_024 ** 2;
const ROUNDS_LIMIT = 5;
/** A stream has one chunk under way at a time, so one stream alone would be slow between distant machines. */
const STREAMS = 4;

/** One project's data on its way between the two hosts. */
interface Transfer {
  readonly work: MoveWork;
  readonly data: MovedData;
  readonly source: ChangesPort;
  readonly destination: ChangesPort;
  stored: number | null;
  /** Once all has arrived: the directory to restore. */
  file: string | null;
  sentBytes: number;
  dataBytes?: number;
}

async function dataOf({ context, move }: MoveWork, target: string): Promise<MovedData> {
  const { live } = memberOf(move, target);
  const state = live && (await readServicePlan(context.store, live.plan))?.state;
  if (!state) throw new Error(`the plan that ${target} ran is gone`);
  return { target, state, series: Date.parse(move.since) };
}

/** The new machine says how far the data has come, so a repeated step goes on from there. */
async function openTransfer(work: MoveWork): Promise<Outcome<Transfer>> {
  const { drivers, move, step, signal } = work;
  const [source, destination] = [move.from, move.to].map((machine) => drivers.hosts.on(machine).changes);
  if (source === undefined || destination === undefined) return refused(notAttached(source ? move.to : move.from));
  const data = await dataOf(work, step.target);
  const received = await destination.received(data, signal);
  return received.ok ? ok({ work, data, source, destination, ...received.value, sentBytes: 0 }) : received;
}

async function sendFile(transfer: Transfer, fileName: string): Promise<Outcome<unknown>> {
  const { work, data, source, destination } = transfer;
  // Remember the sender's error, because the receiver would report it as its own.
  const faults: unknown[] = [];
  async function* counted(): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of source.read(data, fileName)) {
        work.signal.throwIfAborted();
        yield chunk;
        transfer.sentBytes += chunk.length;
        const whole = transfer.dataBytes === undefined ? '' : `; the data has ${megabytes(transfer.dataBytes)}`;
        work.progress(`${megabytes(transfer.sentBytes)} sent${whole}`);
      }
    } catch (fault) {
      faults.push(fault);
      throw fault;
    }
  }
  const written = await destination.write(data, fileName, counted()).catch(asRefused);
  return faults.length === 0 ? written : asRefused(faults[0]);
}

async function sendFiles(transfer: Transfer, fileNames: readonly string[]): Promise<Outcome<unknown>> {
  const failures: Outcome<never>[] = [];
  await sideBySide(fileNames, STREAMS, async (fileName) => {
    const sent = failures[0] ?? (await sendFile(transfer, fileName));
    if (!sent.ok) failures.push(sent);
  });
  return failures[0] ?? ok(null);
}

/** Makes the new machine's data equal to one copy: a fresh one, or `backup`. */
async function sendRound(transfer: Transfer, backup: string | null): Promise<Outcome<unknown>> {
  const { work, data, source, destination } = transfer;
  const recipient = publicKeyOf(work, work.move.to);
  for (let isFirst = true; ; isFirst = false) {
    const of = backup === null ? (isFirst ? 'new' : 'same') : { backup };
    const cut = await source.cut({ ...data, stored: transfer.stored, of, recipient }, work.signal);
    if (!cut.ok) return cut;
    const { files, isWhole, facts, box, dataBytes, position } = cut.value;
    if (dataBytes !== undefined) transfer.dataBytes = dataBytes;
    const sent = await sendFiles(transfer, files);
    if (!sent.ok) return sent;
    const applied = await destination.apply({ ...data, box, ...(isWhole && facts && { facts }) }, work.signal);
    if (!applied.ok) return applied;
    if (applied.value.stored !== position)
      return refused(refusal('backup-failed', `The data of ${data.target} on the new machine has changed meanwhile.`));
    Object.assign(transfer, applied.value);
    if (isWhole) return ok(null);
  }
}

export async function sendAhead(work: MoveWork): Promise<Outcome<MoveStepSuccess>> {
  const opened = await openTransfer(work);
  if (!opened.ok) return opened;
  const transfer = opened.value;
  for (let [round, earlierBytes] = [1, Infinity]; round <= ROUNDS_LIMIT; round++) {
    const before = transfer.sentBytes;
    const sent = await sendRound(transfer, null);
    if (!sent.ok) return sent;
    const bytes = transfer.sentBytes - before;
    // The first round may be long even if it sends little, because it makes the first copy.
    if (round > 1 && (bytes < LITTLE_BYTES || bytes > earlierBytes * 0.75)) break;
    earlierBytes = bytes;
  }
  return ok({});
}

export async function snapshot(work: MoveWork): Promise<Outcome<MoveStepSuccess>> {
  const { context, drivers, engine, move, step, signal } = work;
  const [{ target, machine }, { takenAt, by }] = [step, move];
  const { changes } = drivers.hosts.on(machine);
  if (takenAt === null) throw new TypeError('the intent of a snapshot has its time');
  if (changes === undefined) return refused(notAttached(machine));
  const data = await dataOf(work, target);
  const keeper = new BackupKeeper(context, drivers, engine);
  const order = { target, kind: 'manual', by } as const;
  const taken = await keeper.request(order, signal, keeper.settingsOf(target), { takenAt }, (request) => {
    const { about, backupRoot, release } = request;
    return changes.snapshot({ ...data, about, ...(backupRoot && { backupRoot }), ...(release && { release }) }, signal);
  });
  return taken.ok ? ok({ file: taken.value }) : taken;
}

export async function sendRest(work: MoveWork): Promise<Outcome<MoveStepSuccess>> {
  const opened = await openTransfer(work);
  if (!opened.ok) return opened;
  const transfer = opened.value;
  const sent = transfer.file === null ? await sendRound(transfer, backupOn(work, work.move.from)) : ok(null);
  if (!sent.ok) return sent;
  if (transfer.file === null) throw new TypeError('the last round ends in a backup');
  return ok({ file: transfer.file });
}

/** Deletes the work files on both machines. Returns a note for each machine that keeps them. */
export async function dropSent(work: MoveWork): Promise<string[]> {
  const { context, drivers, move } = work;
  const notes: string[] = [];
  for (const { target } of move.members.filter(({ sendsAhead }) => sendsAhead)) {
    const data = await dataOf(work, target);
    for (const machine of [move.to, move.from]) {
      const ended = await drivers.hosts.on(machine).changes?.end(data).catch(asRefused);
      if (ended?.ok === true) continue;
      const why = ended?.refusal ?? notAttached(machine);
      context.log.warn({ part: 'move', refusal: why }, `files stay on ${machine}`);
      notes.push(`${shownName(machine)} keeps the move's work files in ${data.state.root}. ${why.reason}`);
    }
  }
  return notes;
}

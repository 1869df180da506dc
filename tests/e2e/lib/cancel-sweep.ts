import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { type ApiRequest, type Client, openRequest } from '@idunn/client';
import type { Probed } from './probed.ts';
import { until } from './until.ts';

/** How many cancellations of each job must land before it has ended. */
const POINTS = Number(process.env['IDUNN_CANCEL_POINTS'] ?? 8);
/** The multiples of this number, modulo 1, are spread evenly however many there are. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

type Ending = 'completed' | 'cancelled';

export interface Job {
  /** Gives the next run new work, so that no cache answers it. */
  readonly prepare?: () => Promise<unknown>;
  /** Waits for work that follows the job. */
  readonly settle?: () => Promise<unknown>;
  /** Cancels only within the HTTP request with this path. */
  readonly during?: string;
  /** Throws if the job fails for another reason than `signal`. */
  run(signal: AbortSignal): Promise<Ending>;
}

/** Makes an API call whose answer must match `success`. Cancels as Ctrl-C does: it closes the connection. */
export async function callUntilAborted(request: ApiRequest, success: RegExp): Promise<Ending> {
  const opened = await openRequest(request);
  const output = opened.ok ? await text(opened.value).catch(String) : opened.refusal.reason;
  if (request.signal?.aborted === true && !success.test(output)) return 'cancelled';
  assert.match(output, success);
  return 'completed';
}

type Command = { target: string } & ({ kind: 'up'; ref: string | null } | { kind: 'restore'; file: string });

/** Runs a transaction to its end. Cancels as `idunn cancel` does, which the daemon refuses after the fence. */
export async function transactUntilAborted(client: Client, command: Command, signal: AbortSignal): Promise<Ending> {
  const receipt = await client.command({ ...command, operationId: randomUUID() });
  assert.ok(receipt.ok, JSON.stringify(receipt));
  const { transaction } = receipt.value;
  const cancel = (): void => void client.command({ kind: 'cancel', transaction, operationId: randomUUID() });
  if (signal.aborted) cancel();
  signal.addEventListener('abort', cancel);
  const view = await until(
    () => client.transaction(transaction),
    (one) => !one.ok || one.value.result !== null,
    { againMs: 200 },
  );
  assert.ok(view.ok, JSON.stringify(view));
  const { result } = view.value;
  if (result?.outcome === 'cancelled') return 'cancelled';
  assert.equal(result?.refusal, null);
  return 'completed';
}

/** The entries of `now` that `before` has fewer of. */
function surplus(now: readonly string[], before: readonly string[]): string[] {
  const left = [...now];
  for (const entry of before) if (left.includes(entry)) left.splice(left.indexOf(entry), 1);
  return left;
}

/**
 * Runs a job whole, cancels it at points spread over the I/O operations of the first process, and runs it whole again.
 * After each run, every process must survive a garbage collection, and hold no more than after the first run.
 */
export async function sweep(t: TestContext, processes: readonly [Probed, ...Probed[]], job: Job): Promise<void> {
  const resources = (): string[] => processes.flatMap((one) => one.resources());
  async function run(stopAt: number | null): Promise<{ operations: number; isCancelled: boolean }> {
    await job.prepare?.();
    let isCancelled = false;
    const operations = await processes[0].count(stopAt, job.during ?? null, async (signal) => {
      isCancelled = (await job.run(signal)) === 'cancelled';
    });
    await job.settle?.();
    return { operations, isCancelled };
  }
  async function assertNothingLeft(after: string): Promise<void> {
    await until(
      () => ({ after, left: surplus(resources(), before) }),
      ({ left }) => left.length === 0,
      { againMs: 200 },
    );
    for (const one of processes) await one.collectGarbage();
  }

  const { operations } = await run(null);
  const before = resources();
  const landed = new Set<number>();
  for (let attempt = 1, last = operations; landed.size < POINTS && attempt <= 3 * POINTS; attempt++) {
    const point = Math.ceil(((attempt * GOLDEN_RATIO) % 1) * last);
    if ((await run(point)).isCancelled) landed.add(point);
    // The job was over, or past its fence.
    else last = Math.ceil((point + last) / 2);
    await assertNothingLeft(`a cancellation at operation ${point} of ${operations}`);
  }
  t.diagnostic(`cancelled at operations ${[...landed].sort((a, b) => a - b).join(', ')} of ${operations}`);
  assert.equal(landed.size, POINTS, 'too few cancellations landed in the middle of the job');
  await run(null);
  await assertNothingLeft('the last whole run');
}

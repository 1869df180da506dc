import { type Answer, type CommandRequest, type TargetStatus, type TransactionAnswer } from '@idunn/client';
import type { InstallContext } from '../system/context.ts';

const LOOK_AGAIN_MS = 40;
/** How long to wait for an unreachable daemon in steps that are unsafe without it. */
const DAEMON_MS = 60_000;

export const pause = ({ environment }: InstallContext): Promise<void> =>
  new Promise((wake) => void environment.after(LOOK_AGAIN_MS, wake));

/** Retries while the daemon is unreachable, because its unit restarts it. */
export async function patiently<T>(context: InstallContext, ask: () => Promise<Answer<T>>): Promise<Answer<T>> {
  let untilMs: number | null = null;
  for (;;) {
    const answer = await ask();
    if (answer.ok || answer.refusal.code !== 'daemon-unreachable') return answer;
    if (untilMs === null) context.environment.err.write('  The daemon does not answer; retrying for a minute.\n');
    untilMs ??= context.environment.nowMs() + DAEMON_MS;
    if (context.environment.nowMs() > untilMs) return answer;
    await pause(context);
  }
}

export async function statusOf({ client }: InstallContext, target: string): Promise<Answer<TargetStatus | undefined>> {
  const status = await client.status();
  return status.ok ? { ok: true, value: status.value.targets.find((one) => one.target === target) } : status;
}

export type Concluded = NonNullable<TransactionAnswer['result']> & { readonly repeated: boolean };

/** Submits a command and waits for its outcome. Calls `meanwhile` on each poll. */
export async function transact(
  context: InstallContext,
  request: CommandRequest,
  meanwhile: (view: TransactionAnswer) => Promise<void> = async () => {},
): Promise<Answer<Concluded>> {
  const { client, environment } = context;
  const receipt = await client.command(request);
  if (!receipt.ok) return receipt;
  const { transaction, repeated, ahead } = receipt.value;
  for (const other of repeated ? [] : ahead) {
    environment.err.write(`  Queued behind ${other.transaction}; idunn cancel ${other.transaction} withdraws that.\n`);
  }
  for (;;) {
    const view = await client.transaction(transaction);
    if (!view.ok) return view;
    if (view.value.result !== null) return { ok: true, value: { ...view.value.result, repeated } };
    await meanwhile(view.value);
    await pause(context);
  }
}

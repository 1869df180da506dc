import type { Context } from '../context.ts';
import type { Reporter } from '../render/reporter.ts';

const LOOK_MS = 1_000;

/** The counts have no event, so they are read each second while the transaction is warming. Answers how to stop. */
export function followRollout({ environment, client }: Context, reporter: Reporter): () => void {
  let stopped = false;
  const isWarming = (): boolean => !stopped && reporter.progress.phases.at(-1)?.phase === 'warming';
  async function look(): Promise<void> {
    const { target, transaction, lost } = reporter.progress;
    const answer = isWarming() && lost === null ? await client.rollout(target) : null;
    if (answer?.ok === true && answer.value.transaction === transaction && isWarming()) {
      const { schema: _, ...rollout } = answer.value;
      reporter.told({ kind: 'rollout', rollout });
    }
    if (!stopped) cancel = environment.after(LOOK_MS, () => void look());
  }
  let cancel = environment.after(LOOK_MS, () => void look());
  return () => {
    stopped = true;
    cancel();
  };
}

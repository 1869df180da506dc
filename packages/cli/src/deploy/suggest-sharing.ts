import type { OutcomeEvent } from '@idunn/client';
import type { Context } from '../context.ts';

/** A shorter wait is not worth the risk of two writers. */
const LONG_WAIT_MS = 2_000;

/** If a deployment made visitors wait long, suggests `shared_writers`, which would have avoided the wait. */
export async function suggestSharing({ client, json, environment }: Context, event: OutcomeEvent): Promise<void> {
  const { target, outcome, requests } = event;
  if (json || outcome !== 'admitted' || requests.longestHoldMs <= LONG_WAIT_MS) return;
  const status = await client.status(target);
  const files = status.ok ? status.value.targets.find((one) => one.target === target)?.files : undefined;
  if (files?.canShare !== true || files.sharedWriters) return;
  environment.out.write(
    `  If several processes of ${target} can use its data at once, shared_writers = true under [state] in ` +
      `bindings/${target}.toml spares visitors this wait. ` +
      'It rules out alternate_user, and the guide to migrations explains the risk.\n',
  );
}

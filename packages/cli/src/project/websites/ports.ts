// After a project's first deployment, makes a website of each further published port that answers HTTP.
import type { Context } from '../../context.ts';
import { followSaved } from '../../domains/domain.ts';
import { EXIT } from '../../exit.ts';
import type { FollowOptions } from '../../follow/follow.ts';
import { printLines } from '../../render/print.ts';

/** A deployment waits only for its websites, so another container may listen a little later. */
const WAIT = { attempts: 10, pauseMs: 1_000 } as const;

/** Returns the exit code. The project serves either way, so a refusal only gets a warning. */
export async function adoptHttpPorts(context: Context, target: string, options: FollowOptions): Promise<number> {
  const { client, environment, json } = context;
  const say = (...lines: string[]): void => void (json || printLines(environment.err, lines));
  let observed = await client.observePorts(target, {});
  for (let attempt = 1; observed.ok && observed.value.closed.length > 0 && attempt < WAIT.attempts; attempt++) {
    await new Promise<void>((resolve) => void environment.after(WAIT.pauseMs, resolve));
    observed = await client.observePorts(target, {});
  }
  if (!observed.ok) return EXIT.done;

  const { http } = observed.value;
  for (const [at, { to, address }] of http.entries()) {
    say('', `${to} answers HTTP at ${address}. It becomes a website, so that Idunn replays and watches its requests.`);
    // One deployment applies all of them.
    const saved = await client.changeDomains(target, { add: [address], to, deploys: at === http.length - 1 });
    if (!saved.ok) say(`warning: it stays a plain port. ${saved.refusal.reason}`);
    else if (saved.value.deployment !== null) {
      // A script has read its one JSON document already.
      const quiet = json && { environment: { ...environment, out: { ...environment.out, write: () => {} } } };
      return followSaved({ ...context, ...quiet }, target, saved.value.deployment, options);
    }
  }
  return EXIT.done;
}

import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { FLEET_FILE, type RefusalAnswer } from '@idunn/client';
import { subcodeOf } from '@idunn/kernel/messages';
import type { Context } from '../context.ts';

/**
 * On a terminal, offers to start a missing daemon, and starts it. Returns why the command cannot continue, or `null` if
 * it may try.
 */
export async function offerDaemon(context: Context, { plain }: { plain?: boolean }): Promise<RefusalAnswer | null> {
  const { environment, client, located, json, server, isTenant } = context;
  const isAtTerminal = environment.out.terminal && environment.err.terminal && !json && plain !== true;
  if (!isAtTerminal || server !== undefined || isTenant) return null;
  const running = await client.version();
  if (running.ok) return null;
  const { refusal } = running;
  if (subcodeOf(refusal) !== 'daemon-missing') return refusal;
  // Offer nothing for another user's fleet. That user's daemon has its socket elsewhere, and may be running.
  if ((await stat(join(located.directory, FLEET_FILE))).uid !== environment.user.uid) return refusal;

  const { whyNotStarted } = await import('../edge/daemon-away.ts');
  const obstacle = await whyNotStarted(context);
  if (obstacle !== null) return { ...refusal, remedy: obstacle };
  const answer = await environment.ask(`The daemon of ${located.directory} is not running. Start it? [Y/n] `);
  if (answer === null || !/^(?:y|yes|)$/i.test(answer.trim())) return refusal;
  // Check again, because the prompt may have waited for a long time.
  if ((await client.version()).ok) return null;
  const newObstacle = await whyNotStarted(context);
  if (newObstacle !== null) return { ...refusal, remedy: newObstacle };
  const started = await (await import('../edge/start-daemon.ts')).startDaemon(context);
  if (!started.ok) return started.refusal;
  environment.err.write('The daemon runs in the background; idunn setup has it started after a reboot too.\n');
  return null;
}

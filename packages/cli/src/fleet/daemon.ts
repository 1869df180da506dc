import type { Version } from '@idunn/client';
import { becomeDaemon, startForeground } from '@idunn/install/system';
import { daemonStarter, linked, versionsOf } from '@idunn/install/upgrade';
import { type CommonOptions, type Context, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { startDaemon } from '../edge/start-daemon.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';
import { differenceNote } from '../upgrade/difference.ts';

export interface DaemonOptions extends CommonOptions {
  readonly detach?: boolean;
  readonly systemd?: boolean;
}

/**
 * `idunn daemon`: runs in the foreground until it is stopped. With --detach, it runs in the background and the command
 * returns once it responds.
 */
export async function daemon(environment: Environment, options: DaemonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, located, json } = opened.value;
  const running = await client.version();
  if (running.ok) {
    if (options.detach !== true) {
      return refuse(environment, json, {
        code: 'daemon-already-running',
        reason: `a daemon serves the fleet ${running.value.fleet} already, pid ${running.value.pid}`,
        remedy: 'Use it: idunn status shows it. SIGTERM stops it and leaves the services running.',
      });
    }
    return report(opened.value, running.value, 'runs already');
  }
  if (options.systemd === true) becomeDaemon(located.directory);
  if (options.detach !== true) return foreground(opened.value);
  const started = await startDaemon(opened.value);
  if (!started.ok) return refuse(environment, json, started.refusal);
  const answer = await client.version();
  if (!answer.ok) return refuse(environment, json, answer.refusal);
  return report(opened.value, answer.value, 'answers');
}

async function foreground(context: Context): Promise<number> {
  const command = await daemonStarter(context);
  const current = command === null ? null : await linked(await versionsOf(context), 'current');
  if (current !== null) printLines(context.environment.err, differenceNote(current, context));
  return startForeground(context.located.directory, command);
}

function report(context: Context, version: Version, what: string): number {
  const { environment, json } = context;
  if (json) printJson(environment, version);
  else environment.out.write(`the daemon of ${version.fleet} ${what}, pid ${version.pid}\n`);
  printLines(environment.err, differenceNote(version, context));
  return EXIT.done;
}

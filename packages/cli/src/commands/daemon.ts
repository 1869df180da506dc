import { type CommonOptions, openContext, refuse } from '../context.ts';
import { becomeDaemon, startForeground } from '../edge/daemon-process.ts';
import type { Environment } from '../edge/environment.ts';
import { startDaemon } from '../edge/start-daemon.ts';
import { EXIT } from '../exit.ts';
import { printJson } from '../render/print.ts';
import { daemonStarter } from '../upgrade/versions.ts';

export interface DaemonOptions extends CommonOptions {
  readonly detach?: boolean;
  readonly systemd?: boolean;
}

/** `idunn daemon`: in the foreground until it is ended, or with --detach in the background once it answers. */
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
    return report(environment, json, running.value, 'runs already');
  }
  if (options.systemd === true) becomeDaemon(located.directory);
  if (options.detach !== true) return startForeground(located.directory, await daemonStarter(opened.value));
  const started = await startDaemon(opened.value);
  if (!started.ok) return refuse(environment, json, started.refusal);
  const answer = await client.version();
  if (!answer.ok) return refuse(environment, json, answer.refusal);
  return report(environment, json, answer.value, 'answers');
}

function report(
  environment: Environment,
  json: boolean,
  version: { pid: number; fleet: string },
  what: string,
): number {
  if (json) printJson(environment, version);
  else environment.out.write(`the daemon of ${version.fleet} ${what}, pid ${version.pid}\n`);
  return EXIT.done;
}

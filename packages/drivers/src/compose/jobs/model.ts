import { type ComposeModel, escaped, type ModelService } from '../model.ts';
import { LABEL } from '../names.ts';
import { RUN_LABEL, without } from '../run/services.ts';

/** What belongs to a service's own container. A job has no hooks, no terminal, and the grace of every job. */
const OF_SERVICE = ['pre_start', 'post_start', 'pre_stop', 'stop_grace_period', 'tty', 'stdin_open', 'ports'];

/**
 * The model in which `service` runs a job. As in an `exec`, `argv` is the whole command, without the entry point. If it
 * is empty, the service runs its own command. Pure.
 */
export function withJob(model: ComposeModel, service: string, job: string, argv: readonly string[]): ComposeModel {
  const own = model.services[service] ?? {};
  const changed: ModelService = {
    ...without(own, ...OF_SERVICE),
    ...(argv.length > 0 && { entrypoint: argv.map(escaped), command: [], stop_signal: 'SIGTERM' }),
    healthcheck: { disable: true },
    environment: { ...own.environment, IDUNN_JOB: job },
    labels: { ...without(own.labels ?? {}, RUN_LABEL.digest), [LABEL.job]: job },
  };
  return { ...model, services: { ...model.services, [service]: changed } };
}

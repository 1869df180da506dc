import type { EngineEvent } from '@idunn/authority';
import { ok } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import { checkCommand } from '../../access/api/ending-routes.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { whyNotAlone } from '../batches/routes.ts';
import { withBoundLook } from '../look/unattended.ts';
import type { TriedCommits } from '../tried-commits.ts';
import { noteTried, type PollDeps, pollOnce } from './poll-once.ts';
import { Poller } from './poller.ts';

/** Sets up polling. `api` is a function, because the API in turn needs the poller's status. */
export function wirePolling(
  { store, fleet, machine, log }: DaemonContext,
  drivers: Drivers,
  api: () => ApiParts,
  retryOf: NonNullable<PollDeps['retryOf']>,
): Poller {
  const { clock, timers, ids } = machine;
  const deps: PollDeps = {
    store,
    ids,
    clock,
    retryOf,
    head: (binding, signal) => drivers.release.head(binding, signal),
    changes: ({ target, source }, from, to, signal) =>
      drivers.source.changes({ target, origin: source.origin, from, to }, signal),
    async submit(polled, signal) {
      const command = withBoundLook({ fleet }, polled);
      const checked = await checkCommand(api(), command, ok('known'));
      if (!checked.ok) return checked;
      return (await whyNotAlone(api(), command, signal)) ?? api().engine.submit(command);
    },
  };
  return new Poller({
    clock,
    timers,
    known: (target) => fleet.last.fleet.bindings.get(target)?.binding,
    async read(target) {
      const reading = await fleet.readFor(target);
      return reading.ok ? ok(reading.value.fleet.bindings.get(target)?.binding ?? null) : reading;
    },
    async poll(binding, signal) {
      const wasAsleep = api().sleep.isAsleep(binding.target);
      const polled = await pollOnce(deps, binding, signal);
      // The wake has changed the record that the command expected. By the next poll the service may sleep again.
      return wasAsleep && polled.ok && polled.value === 'busy' ? pollOnce(deps, binding, signal) : polled;
    },
    log: (target, text) => log.warn({ part: 'polling', target }, text),
  });
}

/**
 * Tells polling of each commit as soon as it is planned. Polling rests during a deployment, so it knows the commit
 * before its next check. Call it after `tried` has heard the event.
 */
export function noteCommit({ store, fleet, log }: DaemonContext, tried: TriedCommits, event: EngineEvent): void {
  const { target } = event;
  if (event.event !== 'phase' || fleet.last.fleet.bindings.get(target)?.binding.source.poll === undefined) return;
  void tried
    .of(event.transaction)
    .then((commit) => (commit === undefined ? null : noteTried({ store }, target, commit)))
    .catch((err: unknown) => log.warn({ part: 'polling', target, err }, 'a tried commit was not recorded'));
}
